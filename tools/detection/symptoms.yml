# A failure counts as finding a naive design only if it is a symptom of its mistake.
# The invariant of the design's counterexample is always one. This file lists the others:
# checks of the same property under another name, and consequences of the mistake.
#
# `make detection` prints the failures that it has ignored. Replay one and read it before
# you list it here, because a design can also fail by not fitting the scenario.

foundations/clocks:
  naive.IgnoresEraRollover: [offsets_are_within_their_error]
  naive.SteppedClock: [corrections_never_turn_a_clock_back]
  naive.UnsignedOffset: [offsets_are_within_their_error]
foundations/failure_detection:
  naive.IgnoresRepeatedDeaths: [order_of_updates_is_irrelevant]
foundations/merkle_trees:
  naive.UnsyncedTree: [TreeMatchesStore]
partitioning/peer_to_peer:
  minimal_scenarios.AnswersWithAnyContacts: [FindsClosest]
partitioning/sharding:
  naive.NoEpochCheck: [CaughtUp, NoLostWrites]
  naive.TimeoutMeansFailure: [NoLostWrites]
  naive.UncheckedMove: [moves_keep_every_replica]
  naive.round_robin_plan: [a_new_server_takes_only_its_share]
replication/cache:
  naive.EmptyWindow: [hit_ratio_is_near_lru]
  naive.EvictsOne: [capacity_and_expiry_are_respected]
  naive.ExpiresByOldDeadline: [capacity_and_expiry_are_respected]
  naive.LFUWithoutAgeing: [lfu_follows_a_change_of_popularity]
replication/consistency_models:
  naive.NoToken: [ReadYourWrites]
replication/crdts:
  minimal_naive.AddingCounter: [Inflationary]
  minimal_naive.NoTieBreaker: [Inflationary]
  minimal_naive.ShrinkingContext: [MergeLaws]
  # An update that arrives before its cause has no effect on that replica.
  naive.FifoBroadcast: [NoLostUpdates, StrongConvergence]
  naive.UnionSet: [StrongConvergence]
  naive.UnsyncedDeltaGossip: [NoLostUpdates]
replication/data_sync:
  naive.CheckpointsEarly: [NoLostEdits, converges_soon]
  naive.ComparesVersionStrings: [converges_soon]
  naive.Retimestamps: [Quiescence]  # Each sync makes the value look new again.
replication/quorums:
  naive.SingleVersionVector: [NoResurrection]  # The false sibling survives a deletion.
  naive.StreamFromLeavingNode: [ReplicasEventuallyConverge]
  naive.UnsyncedReplica: [Linearizable]
replication/sketches:
  naive.CachesCount: [distinct_counts_merge_exactly]
  naive.MergesConservative: [frequencies_merge_exactly]
  naive.OrsRegisters: [distinct_counts_merge_exactly]
agreement/blockchain:
  minimal_naive.KeepsFirstBranch: [Agreement]
  minimal_naive.KeepsSpentOutputs: [ChainsAreValid, Minted]
  minimal_naive.LatestBlockWins: [Agreement]
  naive.ChecksOnlyHashLinks: [forged_blocks_do_no_harm]
  naive.Concatenates: [different_parts_have_different_encodings]
  naive.DuplicateLeafMerkleRoot: [forged_blocks_do_no_harm]
  naive.LongestChain: [the_branch_with_most_work_wins]
  naive.MedianTimeOnly: [false_timestamps_do_not_speed_up_mining]
  naive.MissesDuplicatesInBlock: [forged_blocks_do_no_harm]
  naive.NeverReorganizes: [MostWork]
agreement/byzantine:
  naive.MajorityQuorum: [UniquePrepared]
  naive.TrustsRequests: [UnsignedRequestsAreRefused]
agreement/configuration:
  minimal_scenarios.NoFallback: [TrialsCatchLateCrashes]
  naive.ReadsStale: [settled]
  naive.most_specific_wins: [any_denial_overrides]
  naive.random_order: [servers_keep_their_order]
  naive.silence_is_healthy: [BoundedBlastRadius]  # A crashed server is silent.
agreement/coordination:
  minimal_naive.QueuesNotifications: [NotificationOrder]
  naive.LosesWatches: [all_done]
  naive.NoDeduplication: [all_done]
agreement/locks:
  naive.RenewsForEver: [all_served]
  naive.TryLockStaysQueued: [all_served]
  naive.WatchesTooLate: [all_served]
agreement/multi_region:
  # The exception is the failure: a region is up, but no request can be routed to it.
  naive.DeregistersEverywhere: [NoRegion]
  naive.PromotesWithoutActivating: [NoRegion]
agreement/raft:
  # CommitsAreSafe fails as soon as a server without a committed entry could be elected.
  minimal_naive.CommitsOldTermEntries: [CommitsAreSafe]
  minimal_naive.VolatileVote: [Persistence]
  naive.CommitsOldTermEntries: [CommitsAreSafe]
  naive.IgnoresDiskFull: [LogMatching]
  naive.ReadsLocally: [RealTimeOrder]
  naive.ReconfiguresBeforeCommit: [CommitsAreSafe, QuorumsOverlap]
  naive.RepliesBeforeCommit: [AcknowledgedCommandsAreApplied]
  naive.RetriesInSameTerm: [AllCommandsComplete]
  naive.VolatileVote: [Persistence]
agreement/replicated_kv:
  naive.ExpiresByLocalClock: [DeterministicExpiry]
agreement/transactions:
  naive.AbortsOnlyYesVoters: [all_ended]
  naive.IgnoresEarlyAbort: [all_ended]
  naive.NoRetransmission: [all_ended]
  naive.OmitsParticipants: [CommitsAreDelivered]
  naive.SendsBeforeLogging: [CommitsAreRemembered]
storage/analytics_engine:
  minimal_scenarios.AcceptsDuplicates: [TaskOutputsCountOnce]
  naive.AverageOfAverages: [ClientResultsAreCorrect]
  naive.FilterBelowOuterJoin: [filtered_joins_match_nested_loops]
  naive.NullKeysMatch: [ClientResultsAreCorrect]
  naive.OffsetOnEveryWorker: [ClientResultsAreCorrect]
  naive.PartitionedNotIn: [ClientResultsAreCorrect]
storage/distributed_sql:
  naive.AutocommitByWriteCount: [ConsistentSnapshot, IsolationLevelHolds]
  naive.ReadLatestCommitted: [SnapshotsAreStable]
  # A query misses a row that precedes it in the order of the commit timestamps.
  naive.TimestampBeforePrepare: [MatchesSingleNode]
  naive.ValidateKeysOnly: [MatchesSingleNode]
storage/file_system:
  naive.inclusive_end: [ranges_cover_the_request]
  naive.most_urgent_only: [lost_chunks_do_not_block_repairs]
storage/graph_database:
  naive.IgnoresDeadEnds: [ranks_sum_to_one]
  naive.OrderDependentPlacement: [owners_do_not_depend_on_the_order]
storage/object_store:
  minimal_naive.WaitsForFour: [ObjectsAreIntact]
  # The commit refers to a fragment that has been collected.
  minimal_scenarios.UnfencedMetadata: [FragmentsAreStored]
storage/search:
  minimal_checks.ForgetfulMerge: [MergePreservesResults]
  naive.CountsDeletedDocuments: [AcknowledgedWritesVisible]
  naive.LocalStatistics: [sharding_preserves_the_ranking]
  # Each of these sees a deleted version again.
  naive.MergeLosesDeletions: [AcknowledgedWritesVisible, SnapshotReads, intact]
  naive.OnePagePerShard: [sharding_preserves_the_ranking]
  naive.TopFacetsOnly: [facet_errors_are_bounded]
storage/spatial_database:
  minimal_naive.FollowsOnePath: [TreeMatchesFullScan]
  minimal_naive.KeepsOldBoxes: [TreeMatchesFullScan]
  minimal_naive.RequiresCovering: [TreeMatchesFullScan]
  naive.DeleteWithoutCondensing: [trees_stay_tight_and_balanced]
  naive.FixedDegreeLength: [indexes_miss_no_row]
  naive.FloatOrientation: [thin_triangles_have_one_orientation]
  naive.IgnoreAntimeridian: [indexes_miss_no_row]
  naive.IgnoreBoundary: [grid_points_are_located]
  naive.IgnoreHoles: [grid_points_are_located]
  naive.IgnorePoles: [indexes_miss_no_row]
  naive.SinglePrefixSearch: [indexes_miss_no_row]
storage/storage_engine:
  # The server stops at every start, because it cannot read the damaged file.
  minimal_naive.NoSyncBeforeRename: [AllWritesComplete]
  naive.AckBeforeSync: [power_cuts_keep_a_prefix]
  naive.DeleteBeforeSync: [power_cuts_keep_a_prefix]
  naive.EarlyTombstoneDrop: [Durable, PrefixConsistent]  # A deleted key returns.
  naive.IgnoreSnapshots: [reads_match_a_dictionary]
  naive.NaiveLog: [Durable, power_cuts_keep_a_prefix]
  naive.NoTailTruncation: [power_cuts_keep_a_prefix]
  naive.SkipCorruptRecords: [power_cuts_keep_a_prefix]
  naive.SplitKeyVersions: [reads_match_a_dictionary]
  naive.UnsyncedRotation: [power_cuts_keep_a_prefix]
storage/time_series:
  minimal_naive.ChecksOnlyLeading: [AcknowledgedSamplesSurvive, ChunkAlwaysReadable]
  minimal_naive.UncappedZeros: [AcknowledgedSamplesSurvive, ChunkAlwaysReadable]
  naive.AverageOfAverages: [rollups_match_their_samples]
  naive.ConcatenatedKey: [keys_are_unique]
  naive.DropsSeriesRecord: [converges]  # The restarted replica lacks the series.
  naive.LeadingZerosOverflow: [encoding_is_lossless]
  naive.LengthOverflow: [encoding_is_lossless]
  naive.TruncatingDivision: [blocks_contain_their_timestamps]
storage/vector_database:
  naive.AcceptNaN: [exact_search_is_correct]
  naive.EarlyTermination: [graph_searches_are_complete]
  naive.KnnGraph: [graph_searches_are_complete]
  naive.PostFiltering: [graph_searches_are_complete]
  naive.StaleIndex: [MatchesSingleNode]
  naive.UnlinkOnDelete: [graph_searches_are_complete]
  naive.UntrainedCentroids: [recall_meets_its_target]
  naive.WithoutRing: [graph_searches_are_complete]
dataflow/compute:
  naive.IrrevocableAuthorization: [all_done]
  naive.NoReexecution: [all_done]
  naive.StaticAssignment: [AllJobsFinish]  # The straggler makes the job too late.
dataflow/event_processing:
  naive.AcksBeforeSync: [PipelineRecovers]
  naive.DropsFilteredEvents: [PipelineRecovers]
  naive.GrantsOnce: [PipelineRecovers, UpdateLosesNoEvents]
  naive.IncrementalCredit: [senders_use_exactly_their_credit]
dataflow/machine_learning:
  naive.SameShuffleEveryEpoch: [epochs_are_different_permutations]
  naive.StopsOnEmptyShard: [finishes_eventually]
dataflow/message_queue:
  minimal_naive.TruncatesToWatermark: [InSyncReplicasAreComplete]
  minimal_naive.UncleanElection: [InSyncReplicasAreComplete]
  naive.ReadsPastHighWatermark: [CommittedOffsetsAreValid]
operations/autoscaling:
  naive.SharedCooldown: [ReplicasFollowLoad]
  naive.missing_is_idle: [a_missing_metric_causes_no_scale_down]
  naive.round_to_nearest: [capacity_covers_the_load]
  naive.scale_down_on_cpu_only: [no_scale_down_above_any_target]
operations/delayed_tasks:
  naive.AcknowledgeBeforeSync: [CompletedTasksStayCompleted]
operations/deployment:
  naive.NoReadinessCheck: [NoLostRequest]
  naive.SwitchesBeforeReady: [NoLostRequest]
operations/edge:
  naive.NoWillOnTakeover: [each_failed_connection_publishes_its_will]
  naive.OrdersByArrival: [the_newest_reading_wins]
  naive.SendsOnlyDeltas: [check_convergence]
operations/gateway:
  naive.DropsFractions: [ClientsAreLimited]
  naive.FirstMatch: [the_longest_prefix_wins]
  naive.ResetsRoundRobin: [round_robin_survives_updates]
  naive.RoundsRetryAfter: [retry_after_is_exact]
  naive.StringPrefix: [the_longest_prefix_wins]
  naive.UnlimitedProbes: [probes_are_limited]
operations/monitoring:
  naive.AcknowledgesWholeRule: [eventually_notified]
  naive.FailedQueryIsEmpty: [DownTargetAlerts]
  naive.SilencesResolutions: [eventually_notified]
  naive.VolatileNotificationLog: [eventually_notified]
operations/scheduler:
  minimal_scenarios.OldestOnly: [SharingIncentive]  # The later user gets nothing.
  naive.AddsHours: [cron_follows_the_local_clock]
  naive.LocalTimeArithmetic: [cron_follows_the_local_clock]
  naive.OneRecord: [OneResultPerTask]
  naive.ToMidnight: [cron_follows_the_local_clock]
operations/service_registry:
  minimal_naive.SameLogId: [ListsConverge]
  naive.CompactionDropsDeletes: [a_replay_after_compaction_is_complete]
  naive.NeverReregisters: [converges]
operations/tracing:
  naive.CorrectsSkewOnWrite: [skewed_spans_are_stored_unmodified]
  naive.IndependentSampling: [ConsistentSampling]
operations/workflow:
  naive.NoCommandCheck: [only_the_same_code_replays]
  naive.RunsAfterEachEvent: [all_ended]  # It waits for ever for the lost signal.
  naive.RunsOnEachEdge: [OutcomesAreCorrect]  # The first edge starts the join.
  naive.SignalsFirst: [only_the_same_code_replays]
capstone/user_service:
  # check_recovery applies all of the chapter's final invariants.
  naive.ChecksThenWrites: [check_recovery]
  naive.CreatesByUpsert: [check_recovery]
  naive.CursorRelay: [check_recovery]
  naive.InvalidatesBeforeCommit: [check_recovery]
  naive.NonIdempotentConsumer: [check_recovery]
  naive.ReleasesOnSuccess: [check_recovery]
