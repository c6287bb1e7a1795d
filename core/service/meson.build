# Clients link this without the rest.
service_client_deps = [rpc_dep, public_dep]
service_client_lib = static_library('lockstep_service_client',
  'protocol.cc', 'client/client.cc', 'client/failover.cc', 'client/metadata.cc', 'client/stream_client.cc',
  kwargs: library_settings, dependencies: service_client_deps)
service_client_dep = declare_dependency(link_with: service_client_lib, include_directories: root_inc, dependencies: service_client_deps)

# The generated code is a library of its own, because planted_sim replaces all other sources.
subdir('reflection')
subdir('crash')
subdir('evolution')
service_messages_lib = static_library('lockstep_service_messages', crashes_proto, edits_proto, reflection_proto, kwargs: library_settings,
  cpp_args: ['-w'], dependencies: protobuf_dep)
service_messages_dep = declare_dependency(link_with: service_messages_lib, sources: [crashes_proto[1], edits_proto[1], reflection_proto[1]],
  dependencies: protobuf_dep)

service_ui_assets = custom_target('service_ui_assets', output: 'ui_assets.cc', command: ui_assemble + ['@OUTPUT@', 'service', '@INPUT@'],
  input: ui_shared_files + files('ui/page.html', 'ui/page.css', 'ui/metrics.js', 'ui/health.js', 'ui/methods.js', 'ui/tables.js', 'ui/main.js'))
service_deps = [node_dep, service_messages_dep, service_client_dep, absl_btree_dep, absl_hash_map_dep]
service_lib = static_library('lockstep_service',
  'answer.cc', 'canonical_any.cc', 'command.cc', 'fingerprint.cc', 'outcome.cc', 'schema.cc', 'validation.cc',
  'backup/backup.cc', 'backup/backup_file.cc',
  'crash/applied_note.cc', 'crash/own_crashes.cc', 'crash/record.cc', 'crash/running_note.cc',
  'evolution/client_changes.cc', 'evolution/comparison.cc', 'evolution/declared_schema.cc', 'evolution/merge.cc',
  'evolution/migration_changes.cc', 'evolution/row_check.cc', 'evolution/stored_schema.cc',
  'inspect/catalog.cc', 'inspect/datum.cc', 'inspect/key_prefix.cc', 'inspect/row_encoder.cc', 'inspect/row_json.cc',
  'leader/drop_eraser.cc', 'leader/outbox_sender.cc', 'leader/schema_monitor.cc',
  'leader/kept_index_monitor.cc', 'leader/ticker.cc', 'leader/versions.cc',
  'local/client_pool.cc', 'local/cluster_reporter.cc', 'local/local_call.cc', 'local/local_port.cc',
  'long/frozen_rows.cc', 'long/long_reads.cc', 'long/long_runner.cc',
  'recovery/build_monitor.cc', 'recovery/crash_reporter.cc', 'recovery/crash_service.cc', 'recovery/unfinished_work.cc',
  'recovery/edit_service.cc', 'recovery/old_state.cc', 'recovery/row_freer.cc', 'recovery/start_check.cc',
  'reflection/reflection.cc', 'reflection/standard_services.cc',
  'request/call_context.cc', 'request/cluster_room.cc', 'request/credential_checks.cc',
  'request/callers.cc', 'request/cursor_stream.cc', 'request/held_calls.cc', 'request/live_query.cc',
  'request/methods.cc', 'request/read_call.cc', 'request/stream.cc', 'request/waiters.cc', 'request/unknown_fields.cc', 'request/write_call.cc',
  'server/application.cc', 'server/running_service.cc',
  'state/build_check.cc', 'state/calls.cc', 'state/crash_counter.cc', 'state/crash_tables.cc', 'state/deadlines.cc',
  'state/draft.cc', 'state/executor.cc', 'state/leader_evaluator.cc', 'state/outcome_applier.cc', 'state/pending_state.cc',
  'state/drops.cc', 'state/edits.cc', 'state/growth.cc', 'state/handler_reports.cc', 'state/handler_runner.cc', 'state/header.cc',
  'state/idempotency_keys.cc', 'state/index_comparison.cc', 'state/invariants.cc', 'state/machine.cc', 'state/migrations.cc', 'state/read_set.cc',
  'state/function_check.cc', 'state/kept_indexes.cc', 'state/row_cache.cc', 'state/row_fetch.cc', 'state/row_format.cc',
  'state/scheduler.cc', 'state/sessions.cc', 'state/state.cc', 'state/store.cc', 'state/tables.cc', 'state/transaction.cc', 'state/version_keeper.cc',
  'state/dead_rows.cc', 'state/table_dropper.cc', 'state/tombstones.cc',
  'state/earlier/earlier_rules.cc', 'state/earlier/earlier_work.cc', 'state/earlier/failed_list.cc',
  'ui/rows_endpoint.cc', 'ui/ui.cc',
  service_ui_assets, kwargs: library_settings + {'override_options': library_options + small_units}, dependencies: service_deps)
service_dep = declare_dependency(link_with: service_lib, include_directories: root_inc, dependencies: service_deps)

test_protos = meson.current_source_dir() / 'testing'
test_code = generator(api_generate[0], output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'],
  arguments: [meson.project_source_root() / 'core/api/generate.py', protoc.full_path(), test_protos, '@BUILD_DIR@', '@PLAINNAME@'])
features_proto = custom_target('features_proto', input: 'testing/features.proto', output: ['features.pb.cc', 'features.pb.h'],
  command: api_generate + [protoc, test_protos, '@OUTDIR@', 'features.proto'])
features_dep = declare_dependency(sources: features_proto[1], include_directories: '.',
  link_with: static_library('features', features_proto, dependencies: protobuf_dep, build_by_default: false))

kinds_proto = custom_target('kinds_proto', input: 'testing/kinds.proto', output: ['kinds.pb.cc', 'kinds.pb.h'],
  command: api_generate + [protoc, test_protos, '@OUTDIR@', 'kinds.proto'])
kinds_dep = declare_dependency(sources: kinds_proto[1], dependencies: features_dep,
  link_with: static_library('kinds', kinds_proto, dependencies: protobuf_dep, build_by_default: false))

# `service` tests the replicated state, and `service_member` the rest. They are two programs, so that ./test compiles only the first.
test('service', executable('service_test',
  'answer_test.cc', 'schema_test.cc', 'leader/versions_test.cc',
  'state/disk_space_test.cc', 'state/draft_test.cc', 'state/outcomes_test.cc',
  'state/drops_test.cc', 'state/garbage_test.cc', 'state/idempotency_keys_test.cc',
  'state/growth_test.cc', 'state/index_test.cc', 'state/read_set_test.cc', 'state/releases_test.cc', 'state/tables_test.cc',
  'state/timers_test.cc', 'state/tombstones_test.cc', 'state/work_test.cc',
  test_code.process('testing/script.proto', 'testing/releases.proto'),
  implicit_include_directories: false, dependencies: [features_dep, service_dep, io_sim_dep, test_dep]), timeout: 180)
test('service_member', executable('service_member_test',
  'backup/backup_file_test.cc',
  'client/client_test.cc', 'client/metadata_test.cc',
  'crash/running_note_test.cc',
  'evolution/comparison_test.cc', 'evolution/generated_schemas_test.cc',
  'inspect/inspect_test.cc',
  'leader/outbox_sender_test.cc',
  'long/long_reads_test.cc',
  'recovery/crashes_test.cc', 'recovery/start_check_test.cc',
  'reflection/reflection_test.cc',
  'request/callers_test.cc', 'request/cold_rows_test.cc', 'request/read_call_test.cc', 'request/stream_test.cc', 'request/unknown_fields_test.cc',
  'request/write_call_test.cc',
  'server/health_test.cc', 'server/resumption_test.cc',
  'ui/rows_endpoint_test.cc',
  test_code.process('testing/script.proto', 'testing/tokens.proto'),
  implicit_include_directories: false, dependencies: [kinds_dep, service_dep, io_sim_dep, test_dep]), timeout: 180)
test('service_migrations', executable('service_migrations_test', 'evolution/release_histories_test.cc', 'state/migrations_test.cc',
  implicit_include_directories: false, dependencies: [features_dep, service_dep, io_sim_dep, test_dep]), timeout: 300)
