replica_deps = [raft_dep, wal_dep, io_dep]
replica_sources = files('amendments.cc', 'applier.cc', 'boot.cc', 'command.cc', 'driver.cc', 'evaluation.cc', 'incoming_snapshot.cc', 'log_writer.cc',
  'outgoing_snapshots.cc', 'proposals.cc', 'reads.cc', 'record_jobs.cc', 'lagging_follower.cc', 'repairer.cc', 'replica.cc', 'retention.cc',
  'group_commit.cc', 'proposer.cc', 'snapshots.cc', 'start.cc')
replica_lib = static_library('lockstep_replica', replica_sources, kwargs: library_settings, dependencies: replica_deps)
replica_dep = declare_dependency(link_with: replica_lib, include_directories: root_inc, dependencies: replica_deps)

# The state machine of the tests here and in core/peer.
file_machine_dep = declare_dependency(link_with: static_library('file_machine', 'test_file_machine.cc', implicit_include_directories: false,
  dependencies: replica_dep, override_options: light_optimization, build_by_default: false))

test('replica', executable('replica_test', 'amendments_test.cc', 'catch_up_test.cc', 'command_test.cc', 'disk_watch_test.cc', 'evaluation_test.cc', 'log_writer_test.cc',
  'outgoing_snapshots_test.cc', 'rate_limiter_test.cc', 'proposal_quota_test.cc', 'proposals_test.cc', 'reads_test.cc', 'lagging_follower_test.cc', 'replica_test.cc', 'timeline_test.cc',
  'group_commit_test.cc', implicit_include_directories: false, dependencies: [file_machine_dep, replica_dep, io_sim_dep, test_dep]))
