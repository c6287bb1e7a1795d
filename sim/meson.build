sim_deps = [replica_dep, rpc_dep, peer_dep, sqlite_backend_dep, io_sim_dep, json_dep]
sim_sources = files('calm_oracle.cc', 'catalogue.cc', 'committed_log.cc', 'configuration_oracle.cc', 'configurations.cc', 'conversations.cc', 'draft.cc', 'drill.cc', 'durability_oracle.cc', 'forwarding_oracle.cc', 'group_log.cc', 'guided.cc', 'ledger.cc', 'left_log.cc', 'links.cc', 'member.cc', 'oracles.cc', 'plain_client.cc', 'plain_sizes.cc', 'plain_tenant.cc', 'plan.cc', 'progress.cc',
  'raft_oracle.cc', 'rates.cc', 'recorder.cc', 'run.cc', 'shrink.cc', 'standing.cc', 'state_oracle.cc', 'story.cc', 'swarm.cc', 'timer_oracle.cc', 'told_event.cc', 'trace.cc',
  'verdict.cc', 'vote_oracle.cc', 'words.cc')
sim_lib = static_library('lockstep_sim', sim_sources, kwargs: judge_settings, dependencies: sim_deps)
sim_dep = declare_dependency(link_with: sim_lib, include_directories: root_inc, dependencies: sim_deps)

test('sim', executable('sim_test', 'calm_oracle_test.cc', 'catalogue_test.cc', 'configurations_test.cc', 'draft_test.cc', 'drill_test.cc', 'durability_oracle_test.cc', 'forwarding_oracle_test.cc', 'guided_test.cc', 'ledger_test.cc', 'links_test.cc', 'oracles_test.cc', 'plain_test.cc', 'progress_test.cc', 'raft_oracle_test.cc',
  'run_test.cc', 'shrink_test.cc', 'standing_test.cc', 'swarm_test.cc', 'timer_oracle_test.cc', 'trace_test.cc', 'verdict_test.cc',
  'vote_oracle_test.cc', 'words_test.cc',
  implicit_include_directories: false, dependencies: [sim_dep, test_dep]))
