# Operands that a condition can lose without breaking a guarantee, with the reason.

agreement/blockchain:
  "spend drops `not inputs`": A transaction without inputs can have no outputs. It could flood the network, which the listing does not limit, but creates no money.
  "Miner.on_block drops `digest(block) in self.tree.blocks`": Adding a known block changes nothing.
  "Miner.on_block drops `not has_proof_of_work(block)`": The tree checks the proof of work again.

agreement/byzantine:
  "Replica.on_request drops `self.from_client(request)`": No replica accepts a proposal of the forged request, so it only causes view changes.
  "Replica.on_request drops `request not in (*self.log, *self.pending`": A repeated request only causes view changes, or fills another slot on every replica.
  "Replica.propose drops `not self.active`": Every replica ignores a proposal from a backup, or for a view that has not begun.
  "Replica.propose drops `self.keys.owner != self.primary(self.vie`": Every replica ignores a proposal from a backup, or for a view that has not begun.
  "Replica.on_commit drops `vote.slot in self.committed`": Any later quorum for the slot has the same request.
  "Replica.execute drops `self.active`": The view change's timer restarts at most once for each request.
  "Replica.execute drops `self.pending[:1] == [request]`": A primary can then postpone a request only by filling the log, and progress is promised only while it has room.
  "Replica.start_timer drops `waiting`": Idle replicas change views needlessly, but each view lasts twice as long as the last.
  "Replica.offer_new_view drops `self.keys.owner == self.primary(self.vie`": Every replica rejects a NewView from a backup, or with too few reports.
  "Replica.offer_new_view drops `len(reports) >= self.quorum`": Every replica rejects a NewView from a backup, or with too few reports.
  "Replica.on_new_view drops `offer.view == self.view`": A replica that has not yet left its view misses the new one, which at worst costs another view change.

agreement/configuration:
  "ConfigServer.check_rollout drops `elapsed >= self.bake_time`": An agent still reports success only after its trial, which is all that the guarantees assume.

agreement/coordination:
  "acquire_leadership drops `not isinstance(mine, str)`": A failed create is not in the queue either.
  "acquire_leadership drops `mine not in queue`": The znode goes only with its session, and by then the read raises SessionLost.

agreement/isolation:
  "Shard.on_decision drops `shard_of(key) == self.name`": Both shards see every transaction, so the extra copies are correct.
  "Shard.blocker drops `tx.start < read.time`": A read then waits for more transactions, each of which ends.
  "Shard.blocker drops `overlaps([read], set(tx.writes))`": A read then waits for more transactions, each of which ends.

agreement/multi_region:
  "LeaseServer.on_request_lease drops `request.epoch == 0`": A late renewal gets a new epoch, in which the region is not primary without a takeover.
  "Region.take_over drops `self.monotonic < self.lease_until`": The region has fenced a quorum, and is_primary checks the lease again.

agreement/paxos:
  "Learner.on_accepted drops `self.decision is None`": Every later majority votes for the same value.
  "Proposer.on_promise drops `len(self.promises) >= self.majority`": Phase 2 still begins only with exactly a majority. A duplicate promise then repeats the same Accept.

agreement/raft:
  "RaftServer.on_request_vote_response drops `self.role is Role.CANDIDATE`": A late vote makes the leader append another no-op. No other server can collect a majority in that term.

dataflow/compute:
  "Master.straggler drops `overdue`": More backups run, but only one attempt of a task is accepted.
  "Master.straggler drops `tasks.count(assignment.task) == 1`": More backups run, but only one attempt of a task is accepted.

dataflow/message_queue:
  "Broker.on_replica_fetch drops `not self.leading`": A fetch of an epoch is sent only to that epoch's leader.

foundations/merkle_trees:
  "root_from_path drops `size == 1`": A short path puts a leaf's hash in place of an interior one, so the root differs.
  "root_from_path drops `not path`": Surplus hashes are ignored, but the entry must still be at that position.
  "root_from_path drops `size == 1` (2)": A long path still raises ValueError, or gives another root.
  "root_from_path drops `not path` (2)": Unpacking an empty path raises ValueError too.
  "verify_inclusion drops `any((len(sibling) != 32 for sibling in p`": The other child has 32 bytes, so a sibling of another length gives another hash.

operations/delayed_tasks:
  "QueueServer.leased_task drops `task`": The server never forgets a task that it has leased.
  "QueueServer.leased_task drops `task.state == 'leased'`": A report with the latest token comes from the last holder, so no other worker has the task.

operations/edge:
  "Device.send_next drops `not self.online`": The packet follows CONNECT on the same connection, and is sent again on the next.
  "Cloud.on_segment drops `segment.packet.kind == 'CONNECT'`": Only CONNECT has position 0, so the cloud still handles nothing before it.

operations/gateway:
  "Gateway.forward drops `response.status < 500`": Repeating a successful idempotent call is wasteful, but stays within the budget and the deadline.
  "Gateway.forward drops `len(tried) >= self.attempts`": The budget and the deadline still limit the retries.
  "Gateway.forward drops `self.monotonic + backoff >= deadline`": The loop checks the deadline again before the next call.

operations/workflow:
  "HistoryService.on_poll drops `deadline <= self.monotonic`": The lease only saves work. Activities may repeat, and only the first event for a position is accepted.

partitioning/sharding:
  "start_move drops `shard.joining is None`": The new move has a higher epoch, so the earlier one can no longer cut over.

replication/sketches:
  "HyperLogLog.add drops `rank <= 64 - self.p`": It matters only for a hash whose remaining 64 - p bits are all zero.
  "HyperLogLog.count drops `estimate <= 2.5 * m`": Linear counting is then used until no register is empty, which is only noisier.
  "DDSketch.quantile drops `count`": It matters only for an empty sketch, which has no true quantile.

storage/analytics_engine:
  "Coordinator.dispatch drops `stage == self.stage`": An old timer only causes extra attempts, of which one is accepted.
  "Coordinator.dispatch drops `self.missing()`": The timer continues, but has nothing to send.

storage/spatial_database:
  "key_ranges drops `window.covers(square)`": Smaller squares merge into the same ranges.
  "key_ranges drops `size <= min_size`": The cover becomes exact, which only takes more ranges.
  "quadratic_split drops `preference(entry) == 0`": Either group may take an entry in a tie.

storage/sql_engine:
  "push_down_filters drops `join.kind == 'INNER'`": Fewer filters move below the join, which only costs time.
  "push_down_filters drops `is_null_rejecting(predicate, join.right)`": Fewer filters move below the join, which only costs time.

storage/time_series:
  "Database.apply drops `chunks[-1].count == self.chunk_size`": Each series then has one long chunk, which only slows queries.
