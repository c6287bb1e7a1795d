# One library; a line or more for each of its folders (docs/architecture.md).
sim_etcd_deps = [sim_node_dep, etcd_dep]
sim_etcd_sources = files(
  'application/application_run.cc', 'application/kv.cc',
  'auth/auth_client.cc', 'auth/auth_clients.cc', 'auth/auth_oracle.cc', 'auth/auth_plan.cc', 'auth/signed_tokens.cc',
  'backup/backup_log.cc', 'backup/backup_oracle.cc', 'backup/restored_etcd.cc',
  'checks/check_oracle.cc', 'checks/misuse.cc', 'checks/misuse_table.cc', 'checks/round_requests.cc', 'checks/version_clients.cc',
  'checks/version_log.cc', 'checks/version_plan.cc',
  'discovery/newcomers.cc',
  'history/history.cc', 'history/history_facts.cc', 'history/history_generator.cc', 'history/history_load.cc',
  'history/history_replay.cc', 'history/history_text.cc', 'history/history_words.cc', 'history/json_line.cc',
  'history/serializability.cc', 'history/value_index.cc',
  'kv/bursts.cc', 'kv/client.cc', 'kv/foreign_request.cc', 'kv/foreign_writes.cc', 'kv/grpc_line.cc', 'kv/inspection.cc',
  'kv/json_line.cc', 'kv/kv_clients.cc', 'kv/kv_oracle.cc', 'kv/operation.cc', 'kv/store_oracle.cc', 'kv/stream_response.cc',
  'kv/unusual_requests.cc', 'kv/wire_request.cc', 'kv/workload.cc',
  'lease/lease_clients.cc', 'lease/lease_oracle.cc', 'lease/lease_plan.cc', 'lease/lessee.cc', 'lease/lock_attempt.cc',
  'lease/lock_oracle.cc', 'lease/queue_oracle.cc', 'lease/renewer.cc',
  'metrics/etcd_families.cc', 'metrics/etcd_pages.cc',
  'model/alarm_rules.cc', 'model/difference.cc', 'model/hash_model.cc', 'model/lease_log.cc', 'model/model.cc', 'model/txn_model.cc',
  'model/user_log.cc', 'model/user_model.cc', 'model/user_records.cc', 'model/validation_model.cc', 'model/watch_log.cc',
  'quota/etcd_space.cc', 'quota/quota_plan.cc',
  'scenario/application_scenario.cc', 'scenario/archive.cc', 'scenario/checks.cc', 'scenario/cluster.cc', 'scenario/etcd_member.cc', 'scenario/group.cc', 'scenario/life.cc',
  'scenario/features.cc', 'scenario/membership.cc', 'scenario/running_servers.cc', 'scenario/single.cc', 'scenario/describer.cc',
  'sizes/check_sizes.cc', 'sizes/clock_errors.cc', 'sizes/limit_sizes.cc', 'sizes/quota_sizes.cc', 'sizes/sizes.cc',
  'spans/etcd_spans.cc',
  'text/answer_text.cc', 'text/command_text.cc', 'text/json_text.cc', 'text/request_text.cc', 'text/watch_text.cc', 'text/wire_field.cc',
  'watch/gateway_stream.cc', 'watch/side_read.cc', 'watch/watch_clients.cc', 'watch/watch_oracle.cc', 'watch/watch_plan.cc',
  'watch/watch_stream.cc', 'watch/watch_waits.cc', 'watch/watched.cc', 'watch/watcher.cc',
  'disaster/disaster_scenario.cc', 'disaster/lineage_scenario.cc',
  'standby/cutover_clients.cc', 'standby/promoter.cc', 'standby/standby_oracle.cc', 'standby/standby_scenario.cc',
  'standby/second_faults.cc', 'standby/source_front.cc',
  'kv/slow_reads.cc',
)
sim_etcd_lib = static_library('lockstep_sim_etcd', sim_etcd_sources, kwargs: judge_settings, dependencies: sim_etcd_deps)
sim_etcd_dep = declare_dependency(link_with: sim_etcd_lib, include_directories: root_inc, dependencies: sim_etcd_deps)

subdir('import')

test('sim_etcd', executable('sim_etcd_test',
  'application/application_test.cc',
  'auth/auth_plan_test.cc', 'auth/signed_tokens_test.cc',
  'backup/backup_oracle_test.cc',
  'checks/check_oracle_test.cc', 'checks/misuse_test.cc', 'checks/round_test.cc', 'checks/status_oracle_test.cc',
  'discovery/newcomers_test.cc',
  'history/history_text_test.cc', 'history/serializability_test.cc', 'history/value_index_test.cc',
  'kv/bursts_test.cc', 'kv/foreign_request_test.cc', 'kv/foreign_writes_test.cc', 'kv/kv_lease_test.cc', 'kv/kv_oracle_test.cc',
  'kv/operation_test.cc', 'kv/request_line_test.cc', 'kv/store_oracle_test.cc', 'kv/stream_response_test.cc', 'kv/unfinished_test.cc',
  'kv/workload_test.cc',
  'lease/lease_oracle_test.cc', 'lease/lease_plan_test.cc', 'lease/lessee_test.cc', 'lease/lock_oracle_test.cc',
  'lease/queue_oracle_test.cc',
  'metrics/endpoint_oracle_test.cc', 'metrics/metrics_oracle_test.cc',
  'model/hash_model_test.cc', 'model/lease_log_test.cc', 'model/model_test.cc', 'model/txn_model_test.cc', 'model/user_model_test.cc',
  'model/validation_model_test.cc',
  'quota/alarm_oracle_test.cc', 'quota/quota_plan_test.cc',
  'scenario/cluster_test.cc', 'scenario/features_test.cc', 'scenario/membership_test.cc', 'scenario/story_test.cc',
  'sizes/clock_errors_test.cc', 'sizes/extreme_sizes_test.cc', 'sizes/limit_sizes_test.cc',
  'spans/span_oracle_test.cc', 'standby/standby_oracle_test.cc',
  'text/answer_text_test.cc', 'text/command_text_test.cc', 'text/json_text_test.cc', 'text/wire_field_test.cc',
  'watch/watch_oracle_test.cc', 'watch/watch_plan_test.cc', 'watch/watch_waits_test.cc', 'watch/watcher_test.cc',
  'import/import_oracle_test.cc',
  sim_node_tests,
  implicit_include_directories: false, dependencies: [sim_etcd_dep, sim_import_dep, test_dep]), timeout: 400)

# The state machine against the model, without a cluster. Copying and comparing the model is most of its time, so it is optimised.
state_model_lib = static_library('lockstep_state_model', 'state/state_reference.cc', 'state/state_requests.cc', 'state/state_model_test.cc',
  kwargs: judge_settings, dependencies: sim_etcd_dep)
test('state_model', executable('state_model_test', link_whole: state_model_lib, dependencies: [sim_etcd_dep, test_dep]), timeout: 180)
