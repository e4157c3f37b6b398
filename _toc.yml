# Order and numbering of the book. A part is a chapter with its one-page introduction; its notebooks are sections.
format: jb-book
root: book/index
parts:
  - caption: The book
    numbered: 2
    chapters:
      - file: book/foundations
        sections:
          - file: notebooks/foundations/simulation
            title: Simulation
          - file: notebooks/foundations/system_models
            title: System models
          - file: notebooks/foundations/clocks
            title: Clocks
          - file: notebooks/foundations/failure_detection
            title: Failure detection
          - file: notebooks/foundations/merkle_trees
            title: Merkle trees
      - file: book/partitioning
        sections:
          - file: notebooks/partitioning/hash_ring
            title: Hash ring
          - file: notebooks/partitioning/peer_to_peer
            title: Peer to peer
          - file: notebooks/partitioning/sharding
            title: Sharding
          - file: notebooks/cases/noisy_tenant
            title: "Case study: The noisy tenant"
      - file: book/replication
        sections:
          - file: notebooks/replication/consistency_models
            title: Consistency models
          - file: notebooks/replication/verification
            title: Verification
          - file: notebooks/replication/crdts
            title: CRDTs
          - file: notebooks/replication/data_sync
            title: Data sync
          - file: notebooks/replication/quorums
            title: Quorums
          - file: notebooks/replication/sketches
            title: Sketches
          - file: notebooks/replication/cache
            title: Cache
          - file: notebooks/cases/revoked_access
            title: "Case study: Revoking access"
      - file: book/agreement
        sections:
          - file: notebooks/agreement/paxos
            title: Paxos
          - file: notebooks/agreement/raft
            title: Raft
          - file: notebooks/agreement/replicated_kv
            title: Replicated key-value store
          - file: notebooks/agreement/locks
            title: Locks
          - file: notebooks/agreement/coordination
            title: Coordination
          - file: notebooks/agreement/configuration
            title: Configuration
          - file: notebooks/agreement/transactions
            title: Transactions
          - file: notebooks/agreement/isolation
            title: Isolation
          - file: notebooks/agreement/multi_region
            title: Multi-region
          - file: notebooks/agreement/byzantine
            title: Byzantine fault tolerance
          - file: notebooks/agreement/blockchain
            title: Blockchain
          - file: notebooks/cases/last_ticket
            title: "Case study: The last ticket"
      - file: book/storage
        sections:
          - file: notebooks/storage/storage_engine
            title: Storage engine
          - file: notebooks/storage/sql_engine
            title: SQL engine
          - file: notebooks/storage/distributed_sql
            title: Distributed SQL
          - file: notebooks/storage/file_system
            title: File system
          - file: notebooks/storage/object_store
            title: Object store
          - file: notebooks/storage/search
            title: Search
          - file: notebooks/storage/time_series
            title: Time series
          - file: notebooks/storage/graph_database
            title: Graph database
          - file: notebooks/storage/vector_database
            title: Vector database
          - file: notebooks/storage/spatial_database
            title: Spatial database
          - file: notebooks/storage/analytics_engine
            title: Analytics engine
          - file: notebooks/cases/lost_orders
            title: "Case study: Never losing an order"
      - file: book/dataflow
        sections:
          - file: notebooks/dataflow/message_queue
            title: Message queue
          - file: notebooks/dataflow/event_processing
            title: Backpressure
          - file: notebooks/dataflow/stream_processing
            title: Stream processing
          - file: notebooks/dataflow/compute
            title: MapReduce
          - file: notebooks/dataflow/machine_learning
            title: Distributed training
          - file: notebooks/cases/click_billing
            title: "Case study: Billing for clicks"
      - file: book/operations
        sections:
          - file: notebooks/operations/delayed_tasks
            title: Delayed tasks
          - file: notebooks/operations/scheduler
            title: Scheduler
          - file: notebooks/operations/workflow
            title: Workflow
          - file: notebooks/operations/service_registry
            title: Service discovery
          - file: notebooks/operations/gateway
            title: Gateway
          - file: notebooks/operations/deployment
            title: Deployment
          - file: notebooks/operations/tracing
            title: Tracing
          - file: notebooks/operations/monitoring
            title: Monitoring
          - file: notebooks/operations/autoscaling
            title: Autoscaling
          - file: notebooks/operations/edge
            title: Devices and MQTT
          - file: notebooks/cases/traffic_surge
            title: "Case study: Ten times the traffic"
      - file: book/capstone
        sections:
          - file: notebooks/capstone/user_service
            title: User service
  - caption: Practise
    chapters:
      - file: book/labs
      - file: notebooks/tutorial
        title: Write your own protocol
      - file: notebooks/own_notebook
        title: Use it in your own notebook
      - file: book/projects
        title: Projects
        sections:
          - file: book/projects/raft
          - file: book/projects/kv
          - file: book/projects/lsm
          - file: book/projects/commit
          - file: book/projects/crdt
          - file: book/projects/log
      - file: book/problems
        sections:
          # In the order of the course. The sidebar omits the level of the solutions.
          - {file: book/problems/simulation, sections: [file: book/solutions/simulation]}
          - {file: book/problems/system_models, sections: [file: book/solutions/system_models]}
          - {file: book/problems/clocks, sections: [file: book/solutions/clocks]}
          - {file: book/problems/failure_detection, sections: [file: book/solutions/failure_detection]}
          - {file: book/problems/consistency_models, sections: [file: book/solutions/consistency_models]}
          - {file: book/problems/crdts, sections: [file: book/solutions/crdts]}
          - {file: book/problems/hash_ring, sections: [file: book/solutions/hash_ring]}
          - {file: book/problems/merkle_trees, sections: [file: book/solutions/merkle_trees]}
          - {file: book/problems/quorums, sections: [file: book/solutions/quorums]}
          - {file: book/problems/sharding, sections: [file: book/solutions/sharding]}
          - {file: book/problems/paxos, sections: [file: book/solutions/paxos]}
          - {file: book/problems/raft, sections: [file: book/solutions/raft]}
          - {file: book/problems/replicated_kv, sections: [file: book/solutions/replicated_kv]}
          - {file: book/problems/verification, sections: [file: book/solutions/verification]}
          - {file: book/problems/locks, sections: [file: book/solutions/locks]}
          - {file: book/problems/transactions, sections: [file: book/solutions/transactions]}
          - {file: book/problems/isolation, sections: [file: book/solutions/isolation]}
          - {file: book/problems/storage_engine, sections: [file: book/solutions/storage_engine]}
          - {file: book/problems/file_system, sections: [file: book/solutions/file_system]}
          - {file: book/problems/compute, sections: [file: book/solutions/compute]}
          - {file: book/problems/byzantine, sections: [file: book/solutions/byzantine]}
          - {file: book/problems/projects, sections: [file: book/solutions/projects]}
          - {file: book/problems/examination_1, sections: [file: book/solutions/examination_1]}
          - {file: book/problems/examination_2, sections: [file: book/solutions/examination_2]}
  - caption: Run
    chapters:
      - file: book/live
        title: Python in your browser
      - file: book/install
      - file: book/machines
        title: Running a cluster
      - file: book/serve
        title: Connecting real clients
      - file: book/formal
        title: Raft against its specification
  - caption: Teach
    chapters:
      - file: book/teach
        title: Teaching with the book
  - caption: Reference
    chapters:
      - file: book/curriculum
        title: All chapters
      - file: book/checked
      - file: book/glossary
      - file: book/bibliography
      - file: book/benchmarks
      - file: book/api
        title: API reference
        sections:
          - file: book/reference
            sections:
              - glob: book/reference/*
          - file: book/api/node
            title: lessons.node
          - file: book/api/sim
            title: lessons.sim
          - file: book/api/simulated
            title: lessons.simulated
          - file: book/api/trace
            title: lessons.trace
          - file: book/api/check
            title: lessons.check
          - file: book/api/net
            title: lessons.net
          - file: book/api/serve
            title: lessons.serve
          - file: book/api/notebook
            title: Pictures of objects
          - file: book/api/viz
            title: lessons.viz
          - file: book/api/drawing
            title: lessons.viz.draw
          - file: book/api/lab
            title: lessons.lab
          - file: book/api/page
            title: lessons.page
          - file: book/api/real
            title: lessons.real
          - file: book/api/classroom
            title: lessons.classroom
      - file: book/notices
        title: Notices
