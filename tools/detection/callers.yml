# A naive function replaces the correct one in the module that defines it. This file lists
# the chapter's other modules that import the correct function, and must call the naive
# one instead. The invariants and the naive designs keep the correct function.

foundations/clocks:
  workload.lamport_clock: [study.checks.scenarios]
foundations/merkle_trees:
  proofs.verify: [key_tree]
partitioning/hash_ring:
  hashing.blake: [jump_hash, maglev, placement, rendezvous, ring]
partitioning/sharding:
  rebalancing.rebalance: [admin, study.checks.random_inputs, study.checks.workload]
agreement/blockchain:
  transactions.pack: [study.checks.random_inputs]
agreement/configuration:
  acl.decide: [study.checks.random_inputs]
  rollouts.rollout_order: [study.checks.random_inputs, writes]
  rollouts.next_step: [rollout_controller]
agreement/coordination:
  lock_recipes.acquire_leadership: [study.checks.workload]
agreement/multi_region:
  geography.great_circle: [routing]
storage/file_system:
  chunk_ranges.split_range: [client, master, study.checks.random_inputs]
  placement.plan_repairs: [master, study.checks.random_inputs]
storage/search:
  search.search: [study.minimal_checks]
storage/spatial_database:
  orientation.orientation: [measures, study.checks.random_inputs]
  orientation.in_polygon: [study.checks.random_inputs, study.minimal_checks]
storage/sql_engine:
  keycode.encode_key: [catalog, cost_model, database, ddl, dml, scan, schema, write_set]
storage/time_series:
  samples.partition: [engine.compaction, engine.rollups, engine.storage, store,
    study.checks.random_inputs, windowed_aggregation]
  labels.key_of: [cluster.messages, cluster.paging, cluster.placement, cluster.server, engine.block,
    engine.storage, promql.operators, store, study.checks.random_inputs]
  time_series.series_key: [study.minimal_checks]
operations/autoscaling:
  recommendations.desired: [decision, study.checks.random_inputs]
