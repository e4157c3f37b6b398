# Omissions from a listing that break none of its chapter's guarantees, with the reason.

agreement/blockchain:
  "Miner.on_block drops `return`": The tree checks the proof of work again, and adding a known block changes nothing.

agreement/byzantine:
  "Replica.propose drops `return`": Every replica ignores a proposal from a backup, or for a view that has not begun.
  "Replica.check_prepared drops `return` (2)": The replica repeats its Commit, which counts only once.
  "Replica.valid_certificate drops `return False`": Padding adds no signer. It matters only where the size of a message is limited.
  "Replica.valid_report drops `return False`": Each certificate is still checked. Padding matters only where the size of a message is limited.

agreement/configuration:

agreement/coordination:
  "Session.wait is empty": The recipes then read again and again, which only costs messages.
  "Tree.apply drops `return 'OK'`": A client takes its session ID from the zxid, and ignores this result.

agreement/isolation:
  "Transaction.commit drops `return self.start`": A read-only transaction is then validated like any other, and only aborts more often.
  "Shard.write_conflict drops `return any((key in tx.writes for key in`": Read validation also prevents lost updates, and commit timestamps order blind writes.

agreement/locks:
  "LockServer.on_release is empty": The lock still becomes free when its lease expires.

agreement/multi_region:
  "Region.failover_quorum drops `return len(self.regions) // 2 + 1`": A failover then needs every region, and progress is promised only when all are up.

agreement/paxos:
  "Proposer.on_reject is empty": Each retry still has a higher ballot, so the proposer catches up more slowly.

agreement/raft:
  "RaftServer.on_append_entries_response drops `return` (2)": An old response can only lower the leader's indexes, so it sends some entries again.

agreement/replicated_kv:
  "Store.execute drops `return 'invalid command'`": An invalid command then returns None on every server, and still has no effect.

agreement/transactions:
  "Coordinator.retransmit is empty": A participant that is in doubt asks for the outcome itself.
  "Coordinator.on_ack is empty": The coordinator then remembers and repeats each commit for ever, which costs only space and messages.

dataflow/compute:
  "Worker.on_assignment drops `return`": The worker repeats a deterministic task, and the master accepts only one report of its current attempt.
  "Master.pending drops `return []`": Lost map tasks are run again after the job has finished, which does not change its output.
  "Master.straggler is empty": Backup attempts only shorten a job.
  "Master.straggler drops `return assignment.task`": Backup attempts only shorten a job.

dataflow/event_processing:

dataflow/machine_learning:

dataflow/message_queue:
  "Broker.on_produce drops `return` (2)": The broker repeats a correct acknowledgement until its epoch ends.
  "Consumer.commit is empty": A restarted consumer begins again at offset 0, and processing is only promised at least once.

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
  "RetryBudget.deposit is empty": The gateway retries less often, and the budget is only an upper bound.
  "RetryBudget.withdraw is empty": The gateway retries less often, and the budget is only an upper bound.
  "RetryBudget.withdraw drops `return True`": The gateway retries less often, and the budget is only an upper bound.

operations/monitoring:

operations/scheduler:
  "Worker.on_assignments drops `return`": An old list wastes work, but fits on the worker, as the page says.

operations/service_registry:
  "SelfPreservingRegistry.evict_expired drops `return`": The grace period has just begun, so nothing is evicted. Only the displayed mode differs.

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
  "conjuncts drops `return [part for arg in predicate.args f`": The optimizer then treats the predicate as a whole, which is only slower.
  "uses_only is empty": The filter stays above the join, which is only slower.
  "uses_only drops `return isinstance(expression, Literal) o`": The filter stays above the join, which is only slower.
  "is_null_rejecting drops `return evaluate(predicate, dict.fromkeys`": The filter stays above the outer join, which is only slower.
  "push_down_filters drops `return replace(plan, child=push_down_fil`": The filter stays above the join, which is only slower.
  "use_hash_joins drops `return replace(plan, child=use_hash_join`": A nested loop join returns the same rows.
  "use_hash_joins drops `return HashJoin(plan.kind, plan.left, pl`": A nested loop join returns the same rows.

storage/storage_engine:
  "LsmTree.flush drops `return`": An empty SSTable changes no read.

storage/time_series:
  "encode_dod drops `return '0'`": Zero then takes 16 bits, and no compression ratio is promised.

storage/vector_database:
