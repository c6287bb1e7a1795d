# A line or more for each of its folders (docs/architecture.md).
node_deps = [replica_dep, rpc_dep, peer_dep, sqlite_backend_dep, api_dep, crypto_dep, json_dep]
node_lib = static_library('lockstep_node',
  'answer.cc', 'command.cc', 'config.cc', 'errors.cc', 'group.cc', 'ids.cc', 'level.cc', 'repairs.cc', 'version.cc',
  'backup/sha256.cc', 'backup/store_snapshot.cc',
  'cluster/agreement.cc', 'cluster/cluster_service.cc', 'cluster/finalization.cc', 'cluster/founding.cc', 'cluster/group_watch.cc', 'cluster/join.cc',
  'cluster/level_monitor.cc', 'cluster/member_change.cc', 'cluster/member_list.cc', 'cluster/member_operation.cc',
  'cluster/members_page.cc', 'cluster/membership.cc', 'cluster/peer_group.cc', 'cluster/upgrade_operation.cc', 'cluster/upgrade_service.cc',
  'cluster/url_addresses.cc',
  'debug/profile_endpoint.cc', 'debug/vars_endpoint.cc',
  'discovery/register.cc', 'discovery/register_client.cc',
  'forwarding/leader_channel.cc', 'forwarding/leader_question.cc', 'forwarding/peer_round.cc',
  'gateway/gateway_method.cc', 'gateway/gateway_response.cc', 'gateway/json.cc', 'gateway/json_call.cc', 'gateway/json_gateway.cc',
  'gateway/json_form.cc', 'gateway/json_input.cc', 'gateway/json_mask.cc', 'gateway/json_number.cc', 'gateway/json_output.cc', 'gateway/json_reader.cc',
  'gateway/json_scalar.cc', 'gateway/json_stream.cc', 'gateway/json_string.cc', 'gateway/json_syntax.cc', 'gateway/json_time.cc',
  'gateway/json_tree.cc', 'gateway/json_types.cc', 'gateway/json_values.cc', 'gateway/json_writer.cc', 'gateway/regular_fields.cc',
  'gateway/standard_json.cc', 'gateway/standard_json_reader.cc',
  'gateway/web_socket_call.cc',
  'lineage/claim.cc', 'lineage/lineage.cc', 'lineage/record.cc', 'lineage/record_writer.cc', 'lineage/voter_poll.cc',
  'log/log_api.cc',
  'maintenance/admin_service.cc', 'maintenance/alarm_list.cc', 'maintenance/corrupt_alarm.cc', 'maintenance/damage_notice.cc',
  'maintenance/health_page.cc', 'maintenance/leader_check.cc', 'maintenance/move_leader_operation.cc', 'maintenance/read_check.cc',
  'maintenance/ready_endpoint.cc', 'maintenance/snapshot_operation.cc', 'maintenance/state_check.cc', 'maintenance/state_comparison.cc',
  'maintenance/store_reading.cc',
  'metrics/call_families.cc', 'metrics/descriptor_watch.cc', 'metrics/disk_families.cc', 'metrics/member_families.cc',
  'metrics/metrics_endpoint.cc', 'metrics/metrics_text.cc', 'metrics/own_families.cc', 'metrics/peer_families.cc',
  'metrics/process_families.cc',
  'request/context.cc', 'request/http_host.cc', 'request/large_response.cc', 'request/leadership.cc', 'request/led_streams.cc', 'request/linearizable_read.cc',
  'request/log_write.cc', 'request/quota.cc', 'request/reconciler.cc', 'request/request_timeouts.cc', 'request/slice_queue.cc', 'request/write_operation.cc',
  'server/client_memory.cc', 'server/client_port.cc', 'server/early_client_listener.cc', 'server/founding_port.cc', 'server/http_access.cc',
  'server/membership_notifier.cc', 'server/options.cc', 'server/peer_service.cc', 'server/publication.cc', 'server/running_member.cc',
  'server/server.cc', 'server/starting_ports.cc',
  'server/starting_probes.cc', 'server/startup.cc',
  'state/alarms.cc', 'state/machine.cc', 'state/members.cc', 'state/node_commands.cc', 'state/off_loop.cc', 'state/response_header.cc',
  'state/state_hashes.cc', 'state/store.cc', 'state/store_switch.cc',
  'tracing/request_observer.cc', 'tracing/request_steps.cc', 'tracing/slowest_requests.cc', 'tracing/span_exporter.cc',
  'tracing/trace_parent.cc', 'tracing/tracer.cc',
  'restore/checksum.cc', 'restore/restore.cc',
  'repair/files.cc', 'repair/judgement.cc', 'repair/repair_context.cc', 'repair/replacement.cc', 'repair/self_repair.cc',
  'repair/store_repair.cc', 'repair/successors.cc', 'repair/survey.cc',
  'restart/planned_restart.cc',
  'ui/health_facts.cc', 'ui/json_endpoint.cc', 'ui/ui_page.cc',
  'jwt/jwt_claims.cc', 'jwt/jwt_keys.cc', 'jwt/jwt_signature.cc',
  'redaction/hpack.cc', 'redaction/http1.cc', 'redaction/http2.cc', 'redaction/query.cc', 'redaction/redaction.cc',
  kwargs: library_settings, dependencies: node_deps)
node_dep = declare_dependency(link_with: node_lib, include_directories: root_inc, dependencies: node_deps)

# An application's /ui begins with these parts.
ui_shared_files = files('ui/page.css', 'ui/api.js', 'ui/verdict.js', 'ui/members.js')
ui_assemble = [find_program('python3'), files('ui/assemble.py')]

json_test_protos = []
foreach name : ['json_fields_test', 'standard_json_test']
  json_test_protos += custom_target(name + '_proto', input: 'gateway' / name + '.proto', output: [name + '.pb.cc', name + '.pb.h'],
    command: api_generate + [protoc, meson.current_source_dir() / 'gateway', '@OUTDIR@', name + '.proto'])
endforeach
json_test_messages_dep = declare_dependency(sources: [json_test_protos[0][1], json_test_protos[1][1]],
  link_whole: static_library('json_test_messages', json_test_protos, dependencies: protobuf_dep, override_options: 'optimization=0',
    build_by_default: false))

# These test single classes. Tests that need a whole member are in core/etcd and core/service.
test('node', executable('node_test',
  '../api/short_text_test.cc', 'ids_test.cc',
  'backup/sha256_test.cc',
  'cluster/join_test.cc', 'cluster/member_change_test.cc',
  'discovery/register_test.cc',
  'gateway/gateway_response_test.cc', 'gateway/standard_json_reader_test.cc', 'gateway/standard_json_test.cc',
  'lineage/claim_test.cc', 'lineage/record_test.cc',
  'maintenance/state_comparison_test.cc',
  'repair/files_test.cc', 'repair/judgement_test.cc',
  'request/slice_queue_test.cc',
  'server/early_client_listener_test.cc',
  'state/off_loop_test.cc', 'state/state_hashes_test.cc',
  'tracing/slowest_requests_test.cc', 'tracing/trace_parent_test.cc',
  implicit_include_directories: false, dependencies: [node_dep, json_test_messages_dep, io_sim_dep, test_dep]))
