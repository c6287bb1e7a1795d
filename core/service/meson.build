# Clients link this without the rest.
service_protocol_lib = static_library('lockstep_service_protocol', 'protocol.cc', kwargs: library_settings, dependencies: [rpc_dep, public_dep])
service_protocol_dep = declare_dependency(link_with: service_protocol_lib, dependencies: [rpc_dep, public_dep])
subdir('reflection')
subdir('crash')

service_ui_assets = custom_target('service_ui_assets', output: 'ui_assets.cc', command: ui_assemble + ['@OUTPUT@', 'service', '@INPUT@'],
  input: ui_shared_files + files('ui/page.html', 'ui/page.css', 'ui/metrics.js', 'ui/health.js', 'ui/methods.js', 'ui/tables.js', 'ui/main.js'))
service_deps = [node_dep, reflection_dep, crashes_messages_dep, service_protocol_dep, absl_btree_dep]
service_lib = static_library('lockstep_service',
  'state/change_history.cc', 'command.cc', 'fingerprint.cc', 'state/handler_reports.cc', 'state/header.cc', 'state/machine.cc', 'state/machine_crashes.cc',
  'state/machine_handlers.cc',
  'state/read_set.cc', 'schema.cc', 'state/sessions.cc', 'state/store.cc', 'state/tables.cc', 'state/transaction.cc', 'validation.cc',
  'request/call_context.cc', 'request/callers.cc', 'request/cursor_stream.cc', 'request/held_calls.cc', 'request/live_query.cc', 'request/methods.cc', 'request/read_call.cc', 'request/stream.cc',
  'request/waiters.cc', 'request/write_call.cc',
  'server/application.cc', 'backup/backup.cc', 'leader/divergence_search.cc', 'leader/outbox_sender.cc', 'server/running_service.cc', 'leader/ticker.cc',
  'recovery/build_monitor.cc', 'recovery/crash_service.cc', 'state/crash_tables.cc', 'crash/gate.cc', 'crash/judgement.cc', 'crash/record.cc',
  'recovery/recovery.cc', 'backup/backup_file.cc',
  'inspect/catalog.cc', 'inspect/datum.cc', 'inspect/key_prefix.cc', 'inspect/row_json.cc', 'ui/rows_endpoint.cc', 'ui/ui.cc', service_ui_assets,
  kwargs: library_settings, dependencies: service_deps)
service_dep = declare_dependency(link_with: service_lib, include_directories: root_inc, dependencies: service_deps)

features_proto = custom_target('features_proto', input: 'features.proto', output: ['features.pb.cc', 'features.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'features.proto'])
features_dep = declare_dependency(sources: features_proto[1], include_directories: '.',
  link_with: static_library('features', features_proto, dependencies: protobuf_dep, build_by_default: false))

test('service', executable('service_test', 'state/garbage_test.cc', 'schema_test.cc', 'state/tables_test.cc', 'state/timers_test.cc', 'request/write_call_test.cc',
  'state/releases_test.cc', 'crash/judgement_test.cc', 'recovery/recovery_test.cc', 'backup/backup_file_test.cc', proto_code.process('script.proto', 'releases.proto'),
  implicit_include_directories: false, dependencies: [service_dep, io_sim_dep, test_dep]), timeout: 120)


# After the test, so that clang-tidy reads testing/ with the flags of that test.
subdir('client')

test('service_features', executable('service_features_test', 'request/callers_test.cc', 'state/index_test.cc', 'leader/outbox_sender_test.cc',
  'request/read_call_test.cc', 'state/read_set_test.cc', 'request/stream_test.cc', implicit_include_directories: false,
  dependencies: [features_dep, service_dep, service_client_dep, io_sim_dep, test_dep]), timeout: 120)

kinds_proto = custom_target('kinds_proto', input: 'kinds.proto', output: ['kinds.pb.cc', 'kinds.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'kinds.proto'])
kinds_dep = declare_dependency(sources: kinds_proto[1], dependencies: features_dep,
  link_with: static_library('kinds', kinds_proto, dependencies: protobuf_dep, build_by_default: false))
test('service_inspect', executable('service_inspect_test', 'inspect/inspect_test.cc', 'ui/rows_endpoint_test.cc',
  implicit_include_directories: false, dependencies: [kinds_dep, service_dep, io_sim_dep, test_dep]))
