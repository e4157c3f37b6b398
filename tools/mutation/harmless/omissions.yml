# Omissions from a listing that break none of its chapter's guarantees, with the reason.

agreement/blockchain:

agreement/byzantine:

agreement/configuration:

agreement/coordination:

agreement/isolation:

agreement/locks:

agreement/multi_region:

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

foundations/simulation:

foundations/system_models:

operations/autoscaling:

operations/delayed_tasks:

operations/deployment:

operations/edge:

operations/gateway:

operations/monitoring:

operations/scheduler:

operations/service_registry:

operations/tracing:

operations/workflow:

partitioning/hash_ring:

partitioning/peer_to_peer:

partitioning/sharding:

replication/cache:

replication/consistency_models:

replication/crdts:

replication/data_sync:

replication/quorums:

replication/sketches:

replication/verification:

storage/analytics_engine:

storage/distributed_sql:

storage/file_system:

storage/graph_database:

storage/object_store:

storage/search:

storage/spatial_database:

storage/sql_engine:

storage/storage_engine:

storage/time_series:

storage/vector_database:
