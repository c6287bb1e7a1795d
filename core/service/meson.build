# Clients link this without the rest.
service_protocol_lib = static_library('lockstep_service_protocol', 'protocol.cc', kwargs: library_settings, dependencies: [rpc_dep, public_dep])
service_protocol_dep = declare_dependency(link_with: service_protocol_lib, dependencies: [rpc_dep, public_dep])
subdir('reflection')

service_deps = [node_dep, reflection_dep, service_protocol_dep, absl_btree_dep]
service_lib = static_library('lockstep_service',
  'application.cc', 'backup.cc', 'change_history.cc', 'command.cc', 'divergence_search.cc', 'fingerprint.cc', 'header.cc', 'machine.cc',
  'methods.cc', 'read_call.cc', 'running_service.cc', 'schema.cc', 'sessions.cc', 'store.cc', 'tables.cc', 'ticker.cc', 'transaction.cc',
  'waiters.cc', 'write_call.cc',
  'log_api.cc', 'restore/backup_file.cc',
  kwargs: library_settings, dependencies: service_deps)
service_dep = declare_dependency(link_with: service_lib, include_directories: root_inc, dependencies: service_deps)

test('service', executable('service_test', 'schema_test.cc', 'tables_test.cc', 'timers_test.cc', 'write_call_test.cc',
  'releases_test.cc', 'restore/backup_file_test.cc', proto_code.process('script.proto', 'releases.proto'),
  implicit_include_directories: false, dependencies: [service_dep, io_sim_dep, test_dep]), timeout: 120)

# After the test, so that clang-tidy reads testing/ with the flags of that test.
subdir('client')
