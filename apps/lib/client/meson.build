# What the tool shares with the client and with a service's `dump`.
endpoint_lib = static_library('lockstep_endpoint', 'backup_source.cc', 'endpoint.cc', 'part_file.cc', kwargs: library_settings, dependencies: io_dep)
endpoint_dep = declare_dependency(link_with: endpoint_lib, include_directories: root_inc, dependencies: io_dep)

# lockstep/client.h
client_deps = [service_client_dep, endpoint_dep, io_real_dep]
client_lib = static_library('lockstep_client', 'call_check.cc', 'client.cc', 'client_world.cc', 'founding.cc', 'setup.cc',
  kwargs: library_settings, dependencies: client_deps)
client_dep = declare_dependency(link_with: client_lib, include_directories: root_inc, dependencies: client_deps)

test('client', executable('client_test', 'client_test.cc', implicit_include_directories: false, dependencies: [client_dep, test_dep]))
