service_client_deps = [service_protocol_dep]
service_client_lib = static_library('lockstep_service_client', 'client.cc', 'failover.cc', 'metadata.cc', 'stream_client.cc',
  kwargs: library_settings, dependencies: service_client_deps)
service_client_dep = declare_dependency(link_with: service_client_lib, include_directories: root_inc, dependencies: service_client_deps)

test('service_client', executable('service_client_test', 'client_test.cc', '../reflection/reflection_test.cc', reflection_proto[1],
  proto_code.process('tokens.proto'), implicit_include_directories: false, dependencies: [service_client_dep, service_dep, io_sim_dep, test_dep]))
