# What the runs of every application on core/node share; a line or more for each of its folders (docs/architecture.md).
sim_node_deps = [sim_dep, archive_dep]
sim_node_lib = static_library('lockstep_sim_node',
  'archive/archive_clients.cc', 'archive/archive_oracle.cc', 'archive/archive_plan.cc',
  'backup/backup_clients.cc', 'backup/backup_plan.cc', 'backup/restored_cluster.cc', 'backup/second_restore.cc', 'backup/saver.cc',
  'checks/check_clients.cc', 'checks/corruption_oracle.cc', 'checks/round.cc', 'checks/status_oracle.cc',
  'client/caller.cc', 'client/http_response.cc', 'client/outcome.cc', 'client/server_choice.cc', 'client/stock_frames.cc',
  'client/stock_library.cc', 'client/stock_network.cc', 'client/unfinished.cc',
  'lineage/directory_member.cc', 'lineage/lineage_scenario.cc', 'lineage/situations.cc',
  'members/change.cc', 'members/member_oracle.cc', 'members/member_world.cc', 'members/operator.cc', 'members/operators.cc',
  'members/roster.cc',
  'metrics/endpoint_oracle.cc', 'metrics/endpoint_reader.cc', 'metrics/metrics_clients.cc', 'metrics/metrics_oracle.cc',
  'metrics/metrics_plan.cc',
  'quota/alarm_log.cc', 'quota/alarm_oracle.cc', 'quota/quota_operator.cc', 'quota/quota_operators.cc', 'quota/quota_plan.cc',
  'scenario/member_program.cc', 'scenario/named_clients.cc', 'scenario/node_run.cc', 'scenario/recorded_process.cc',
  'scenario/finalizers.cc', 'scenario/life.cc', 'scenario/renewals.cc', 'scenario/run_kind.cc', 'scenario/shapes.cc', 'scenario/upgrades.cc',
  'sizes/check_sizes.cc', 'sizes/extreme_sizes.cc', 'sizes/limit_sizes.cc', 'sizes/sizes.cc', 'sizes/tuning_sizes.cc',
  'spans/span_clients.cc', 'spans/span_oracle.cc',
  kwargs: judge_settings, dependencies: sim_node_deps)
sim_node_dep = declare_dependency(link_with: sim_node_lib, include_directories: root_inc, dependencies: sim_node_deps)

# sim_etcd_test runs these. It also has the tests that need an application.
sim_node_tests = files(
  'client/http_response_test.cc', 'client/outcome_test.cc', 'client/stock_frames_test.cc',
  'members/member_oracle_test.cc', 'members/roster_test.cc',
)
