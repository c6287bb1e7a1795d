service_client_deps = [service_protocol_dep]
service_client_lib = static_library('lockstep_service_client', 'client.cc', kwargs: library_settings, dependencies: service_client_deps)
service_client_dep = declare_dependency(link_with: service_client_lib, include_directories: root_inc, dependencies: service_client_deps)
