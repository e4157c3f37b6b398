# Messages that may precede a sync without breaking a guarantee, with the reason.

agreement/paxos:
  "Proposer.prepare sends before `self.disk.sync()`": A ballot is reused only if no Accept was sent in it, so it still has one value.

agreement/raft:
  "RaftServer.on_request_vote sends before `self.update_term(request.term)`": A vote is synced together with its term. Only a refusal, which promises nothing, leaves early.
  "RaftServer.on_request_vote_response sends before `self.update_term(vote.term)`": A server that adopts a higher term here is a follower, and sends nothing.
  "RaftServer.append sends before `self.persist()`": A leader may write in parallel with its followers, as it counts its own copy only afterwards (Ongaro 2014, section 10.2.1).
  "RaftServer.on_append_entries sends before `self.update_term(request.term)`": The next message rejects a lower term, for which nothing was written.

dataflow/stream_processing:
  "Task.receive sends before `self.checkpoint(item)`": Only the sink syncs at a checkpoint, and it sends nothing here.
  "Sink.recover sends before `self.disk.sync()`": The sync moves only past reset, which sends nothing in the sink.

foundations/merkle_trees:
  "Replica.on_exchange sends before `self.merge(request.items)`": The reply acknowledges nothing, and the next comparison repairs any loss.

operations/edge:
  "Device.publish sends before `self.commit()`": Sending commits the session again.
  "Device.handle sends before `self.acknowledged(packet.kind)`": Sending commits the session again.
  "Device.handle sends before `self.apply_desired(packet.document)`": After a crash the device reconnects, and receives the desired state again.
  "Cloud.handle sends before `self.transmit(Packet('CONNACK'))`": Only the connection's number can be lost, before anything has been received on it.
  "Cloud.desire sends before `self.commit()`": Sending commits the session again.

partitioning/sharding:
  "Server.on_request sends before `self.learn(request.shard)`": Only a Redirect precedes the sync, and it repeats an entry that the manager has stored.

storage/file_system:
  "Master.on_get_primary sends before `self.allocate(name)`": Reserving the first version syncs the allocation too, before any message.
