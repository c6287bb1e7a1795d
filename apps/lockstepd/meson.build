flags_lib = static_library('lockstepd_flags', 'log_options.cc', 'tracing_options.cc', 'discovery_dns.cc', 'discovery_options.cc', 'service_records.cc', 'auth_options.cc', 'command_line.cc', 'compaction_options.cc', 'config_file.cc', 'config_keys.cc', 'feature_gates.cc', 'file_text.cc', 'flags.cc', 'machine_memory.cc', 'options.cc', 'process_files.cc', 'renamed_flags.cc', 'small_file.cc', 'tls_options.cc', 'urls.cc', 'usage.cc', 'values.cc', 'yaml_document.cc', 'yaml_repairs.cc',
  'etcd_files.cc', 'host_names.cc', 'log_directory.cc', 'memory_lock.cc', 'paths.cc', 'recorded_flags.cc', 'volume_names.cc',
  cpp_args: ['-DLOCKSTEP_VERSION="' + meson.project_version() + '"', '-DLOCKSTEP_BUILD="' + build_text + '"'], include_directories: root_inc,
  implicit_include_directories: false, dependencies: [base_dep, io_dep, io_real_dep, tls_dep, etcd_dep, cxxopts_dep, yaml_dep])
flags_dep = declare_dependency(link_with: flags_lib, include_directories: root_inc, dependencies: [base_dep, io_dep, io_real_dep, tls_dep, etcd_dep])

test('lockstepd', executable('lockstepd_test', 'log_options_test.cc', 'tracing_options_test.cc', 'discovery_dns_test.cc', 'discovery_options_test.cc', 'service_records_test.cc', 'auth_options_test.cc', 'command_line_test.cc', 'compaction_options_test.cc', 'config_file_test.cc', 'tls_options_test.cc', 'log_directory_test.cc', 'machine_memory_test.cc', 'options_test.cc', 'process_files_test.cc', 'size_flags_test.cc', 'spellings_test.cc', 'urls_test.cc', 'values_test.cc',
  implicit_include_directories: false, dependencies: [flags_dep, test_dep]))

# Sanitizers bring an allocator of their own.
allocator_dep = get_option('b_sanitize') == 'none' ? dependency('jemalloc') : []
daemon_sources = files('check.cc', 'daemon.cc', 'discovery.cc', 'data_directory_check.cc', 'machine.cc', 'main.cc', 'process_tools.cc', 'supervisor.cc')
lockstepd_exe = executable('lockstepd', daemon_sources, include_directories: root_inc, implicit_include_directories: false,
  dependencies: [flags_dep, flight_dep, etcd_dep, io_real_dep, allocator_dep], install: true)
