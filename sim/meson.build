sim_deps = [replica_dep, rpc_dep, peer_dep, protobuf_dep, sqlite_backend_dep, io_sim_dep, json_dep]
sim_sources = files('oracles/stability_oracle.cc', 'plan/catalogue.cc', 'oracles/committed_log.cc', 'oracles/configuration_oracle.cc', 'oracles/configurations.cc', 'report/conversations.cc', 'plan/draft.cc', 'plan/focused_faults.cc', 'plan/leader_faults.cc', 'oracles/durability_oracle.cc', 'oracles/forwarding_oracle.cc', 'oracles/group_log.cc', 'plan/sweep.cc', 'aimed_faults.cc', 'oracles/ledger.cc', 'oracles/left_log.cc', 'links.cc', 'member.cc', 'oracles/oracles.cc', 'plan/plan.cc', 'oracles/progress.cc',
  'oracles/raft_oracle.cc', 'plan/rates.cc', 'report/recorder.cc', 'run.cc', 'plan/shrink.cc', 'report/standing.cc', 'oracles/state_oracle.cc', 'report/story.cc', 'plan/swarm.cc', 'oracles/timer_oracle.cc', 'report/described_event.cc', 'plan/trace.cc',
  'verdict.cc', 'oracles/vote_oracle.cc', 'report/words.cc', 'oracles/idle_stats.cc', 'oracles/left_store.cc', 'oracles/repair_oracles.cc', 'repair_run.cc', 'plan/second_faults.cc',
  'plan/sparse_faults.cc', 'exemptions.cc', 'features.cc',
  'oracles/cluster_view.cc', 'oracles/hindrances.cc', 'oracles/needless_recovery_oracle.cc', 'oracles/steady_progress_oracle.cc', 'recovery_watch.cc',
  'oracles/group_commit_oracle.cc')
sim_lib = static_library('lockstep_sim', sim_sources, kwargs: judge_settings, dependencies: sim_deps)
sim_dep = declare_dependency(link_with: sim_lib, include_directories: root_inc, dependencies: sim_deps)

test('sim', executable('sim_test', 'oracles/stability_oracle_test.cc', 'plan/catalogue_test.cc', 'oracles/configurations_test.cc', 'plan/draft_test.cc', 'plan/leader_faults_test.cc', 'oracles/durability_oracle_test.cc', 'oracles/forwarding_oracle_test.cc', 'plan/sweep_test.cc', 'oracles/ledger_test.cc', 'links_test.cc', 'oracles/oracles_test.cc', 'oracles/progress_test.cc', 'oracles/raft_oracle_test.cc',
  'run_test.cc', 'plan/shrink_test.cc', 'report/standing_test.cc', 'plan/swarm_test.cc', 'oracles/timer_oracle_test.cc', 'plan/trace_test.cc', 'verdict_test.cc',
  'oracles/vote_oracle_test.cc', 'report/words_test.cc', 'oracles/idle_stats_test.cc', 'oracles/repair_oracles_test.cc',
  'oracles/needless_recovery_oracle_test.cc', 'oracles/steady_progress_oracle_test.cc', 'oracles/group_commit_oracle_test.cc',
  implicit_include_directories: false, dependencies: [sim_dep, test_dep]))
