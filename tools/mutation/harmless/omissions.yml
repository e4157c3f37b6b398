# Omissions from a listing that break none of its chapter's guarantees, with the reason.

agreement/blockchain:
  "Miner.on_block drops `return`": The tree checks the proof of work again, and adding a known block changes nothing.

agreement/byzantine:

agreement/configuration:

agreement/coordination:
  "Session.wait is empty": The recipes then read again and again, which only costs messages.
  "Tree.apply drops `return 'OK'`": A client takes its session ID from the zxid, and ignores this result.

agreement/isolation:

agreement/locks:

agreement/multi_region:
  "Region.failover_quorum drops `return len(self.regions) // 2 + 1`": A failover then needs every region, and progress is promised only when all are up.

agreement/paxos:

agreement/raft:

agreement/replicated_kv:

agreement/transactions:

dataflow/compute:

dataflow/event_processing:

dataflow/machine_learning:

dataflow/message_queue:

dataflow/stream_processing:

foundations/clocks:

foundations/failure_detection:

foundations/merkle_trees:
  "verify_inclusion drops `return False` (2)": None is false too.
  "Replica.repair drops `return`": The round goes on to exchange no keys.

foundations/simulation:

foundations/system_models:

operations/autoscaling:
  "recommend drops `return metrics.count` (2)": The tolerance hides noise, and the metrics of our model have none.

operations/delayed_tasks:
  "QueueServer.on_fail is empty": The lease expires instead, as if the report had been lost.
  "QueueServer.on_fail drops `return` (2)": The scan declares the task dead when its delay ends.

operations/deployment:

operations/edge:

operations/gateway:

operations/monitoring:

operations/scheduler:
  "Worker.on_assignments drops `return`": An old list wastes work, but fits on the worker, as the page says.

operations/service_registry:

operations/tracing:

operations/workflow:

partitioning/hash_ring:

partitioning/peer_to_peer:
  "RoutingTable.add drops `return bucket[0]`": Buckets without a limit cost memory, but lookups stay exact.
  "Peer.replace_if_dead is empty": A dead contact is removed when a lookup asks it.
  "Peer.on_ping is empty": The evicted contact has then failed to answer, and a live one takes its place.

partitioning/sharding:

replication/cache:

replication/consistency_models:

replication/crdts:

replication/data_sync:

replication/quorums:

replication/sketches:

replication/verification:
  "Checker.search drops `return None`": Memoisation only saves time, and the chapter promises no speed.
  "Checker.was_visited is empty": Memoisation only saves time, and the chapter promises no speed.
  "Checker.was_visited drops `return True`": Memoisation only saves time, and the chapter promises no speed.
  "Checker.was_visited drops `return False`": None is false too.

storage/analytics_engine:

storage/distributed_sql:

storage/file_system:

storage/graph_database:

storage/object_store:
  "StoreClient.call_each drops `return`": The inner function ends there anyway.
  "RepairService.repair drops `return`": It downloads an intact object, and writes nothing.

storage/search:
  "IndexWriter.finish_merge is empty": Without merges, searches are slower but give the same results.

storage/spatial_database:

storage/sql_engine:

storage/storage_engine:

storage/time_series:
  "encode_dod drops `return '0'`": Zero then takes 16 bits, and no compression ratio is promised.

storage/vector_database:
