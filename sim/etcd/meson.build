# One library; a line or more for each of its folders (docs/architecture.md).
sim_etcd_deps = [sim_dep, etcd_dep, io_tape_dep, blanking_dep]
sim_etcd_sources = files(
  'answer_text.cc', 'bound_sizes.cc', 'check_sizes.cc', 'clock_errors.cc', 'command_text.cc', 'extreme_sizes.cc', 'outcome.cc', 'request_text.cc', 'server_choice.cc', 'room_sizes.cc', 'sizes.cc', 'watch_text.cc',
  'stock_frames.cc', 'stock_library.cc', 'stock_network.cc', 'wire_field.cc',
  'model/alarm_log.cc', 'model/difference.cc', 'model/hash_model.cc', 'model/lease_log.cc', 'model/model.cc', 'model/txn_model.cc', 'model/user_log.cc',
  'model/user_model.cc', 'model/user_records.cc', 'model/watch_log.cc',
  'auth/auth_client.cc', 'auth/auth_clients.cc', 'auth/auth_oracle.cc', 'auth/auth_plan.cc',
  'backup/backup_clients.cc', 'backup/backup_log.cc', 'backup/backup_oracle.cc', 'backup/backup_plan.cc', 'backup/restored_cluster.cc', 'backup/saver.cc',
  'kv/client.cc', 'kv/grpc_line.cc', 'kv/json_line.cc', 'kv/foreign_request.cc', 'kv/foreign_writes.cc', 'kv/inspection.cc', 'kv/kv_clients.cc', 'kv/left_store.cc',
  'kv/kv_oracle.cc', 'kv/operation.cc',
  'kv/store_oracle.cc', 'kv/stream_answer.cc', 'kv/together.cc', 'kv/unfinished.cc', 'kv/wire_request.cc', 'kv/workload.cc',
  'watch/side_read.cc', 'watch/watch_clients.cc', 'watch/watch_oracle.cc', 'watch/watch_plan.cc', 'watch/watch_stream.cc', 'watch/watched.cc', 'watch/watcher.cc',
  'lease/caller.cc', 'lease/lease_clients.cc', 'lease/lease_oracle.cc', 'lease/lease_plan.cc', 'lease/lessee.cc',
  'lease/lock_attempt.cc', 'lease/lock_oracle.cc', 'lease/queue_oracle.cc',
  'lease/renewer.cc',
  'checks/check_clients.cc', 'checks/check_oracle.cc', 'checks/round.cc', 'checks/status_oracle.cc', 'checks/version_log.cc', 'checks/version_plan.cc',
  'metrics/metrics_clients.cc', 'metrics/metrics_oracle.cc', 'metrics/metrics_plan.cc', 'metrics/page_oracle.cc', 'metrics/page_reader.cc', 'metrics/rest_figures.cc',
  'members/change.cc', 'members/member_oracle.cc', 'members/operator.cc', 'members/operators.cc', 'members/roster.cc',
  'room/alarm_oracle.cc', 'room/room_operator.cc', 'room/room_operators.cc', 'room/room_plan.cc',
  'history/history.cc', 'history/history_facts.cc', 'history/history_generator.cc', 'history/history_load.cc', 'history/history_replay.cc',
  'history/history_text.cc', 'history/history_words.cc', 'history/json_line.cc', 'history/serializability.cc', 'history/value_index.cc',
  'application/application_run.cc', 'application/kv.cc', 'discovery/newcomers.cc',
  'scenario/application_scenario.cc', 'scenario/checks.cc', 'scenario/cluster.cc', 'scenario/group.cc', 'scenario/known_clients.cc', 'scenario/member_world.cc', 'scenario/membership.cc', 'scenario/single.cc',
  'scenario/running_servers.cc', 'scenario/taped_life.cc', 'scenario/teller.cc', 'scenario/upgrades.cc',
)
sim_etcd_lib = static_library('lockstep_sim_etcd', sim_etcd_sources, kwargs: judge_settings, dependencies: sim_etcd_deps)
sim_etcd_dep = declare_dependency(link_with: sim_etcd_lib, include_directories: root_inc, dependencies: sim_etcd_deps)

test('sim_etcd', executable('sim_etcd_test',
  'answer_text_test.cc', 'bound_sizes_test.cc', 'clock_errors_test.cc', 'command_text_test.cc', 'extreme_sizes_test.cc', 'outcome_test.cc', 'stock_frames_test.cc', 'wire_field_test.cc',
  'model/hash_model_test.cc', 'model/lease_log_test.cc', 'model/model_test.cc', 'model/txn_model_test.cc', 'model/user_model_test.cc',
  'auth/auth_plan_test.cc', 'backup/backup_oracle_test.cc',
  'kv/foreign_request_test.cc', 'kv/foreign_writes_test.cc', 'kv/kv_lease_test.cc', 'kv/kv_oracle_test.cc', 'kv/operation_test.cc', 'kv/request_line_test.cc',
  'kv/store_oracle_test.cc', 'kv/stream_answer_test.cc', 'kv/together_test.cc', 'kv/unfinished_test.cc', 'kv/workload_test.cc',
  'watch/watch_oracle_test.cc', 'watch/watch_plan_test.cc', 'watch/watcher_test.cc',
  'lease/lease_oracle_test.cc', 'lease/lease_plan_test.cc', 'lease/lessee_test.cc', 'lease/lock_oracle_test.cc', 'lease/queue_oracle_test.cc',
  'checks/check_oracle_test.cc', 'checks/round_test.cc', 'checks/status_oracle_test.cc',
  'room/alarm_oracle_test.cc', 'room/room_plan_test.cc',
  'metrics/metrics_oracle_test.cc', 'metrics/page_oracle_test.cc', 'metrics/rest_figures_test.cc', 'members/member_oracle_test.cc', 'members/roster_test.cc',
  'history/history_text_test.cc', 'history/serializability_test.cc', 'history/value_index_test.cc',
  'application/application_test.cc',
  'scenario/cluster_test.cc', 'scenario/membership_test.cc', 'scenario/story_test.cc', 'discovery/newcomers_test.cc',
  implicit_include_directories: false, dependencies: [sim_etcd_dep, test_dep]), timeout: 180)
