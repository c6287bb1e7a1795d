# The code that hosts a node, which lockstepd and every service's daemon share (apps/lib/hosting/settings/program.h).

# What every member has. It changes nothing of the process, so a program with an embedded member links only this and `embedded_lib`.
start_deps = [settings_dep, cli_dep]
start_lib = static_library('lockstep_start',
  'check.cc', 'daemon.cc', 'discovery.cc', 'start_sequence.cc',
  'process/directory_identity.cc', 'process/machine.cc', 'process/memory_lock.cc', 'process/process_files.cc', 'process/process_tools.cc',
  kwargs: judge_settings, dependencies: start_deps)
start_dep = declare_dependency(link_with: start_lib, include_directories: root_inc, dependencies: start_deps)

# The process of a daemon.
hosting_lib = static_library('lockstep_hosting',
  'process_owner.cc', 'run.cc',
  'dev/child_member.cc', 'dev/dev_command.cc', 'dev/local_cluster.cc',
  'process/handover.cc', 'process/loaded_libraries.cc', 'process/supervisor.cc',
  kwargs: judge_settings, dependencies: [start_dep, protobuf_dep])
hosting_dep = declare_dependency(link_with: hosting_lib, include_directories: root_inc, dependencies: start_dep)

# What a service's daemon shares with an embedded member.
service_program_deps = [start_dep, commands_dep]
service_program_lib = static_library('lockstep_service_program', 'jwt_authenticator.cc', 'service_flags.cc', 'service_program.cc',
  'handlers/build_notes.cc', 'handlers/crash_files.cc', 'handlers/handler_notes.cc',
  kwargs: judge_settings, dependencies: service_program_deps)
service_program_dep = declare_dependency(link_with: service_program_lib, include_directories: root_inc, dependencies: service_program_deps)

# lockstep::serve().
serve_deps = [hosting_dep, service_program_dep, absl_symbolize_dep]
serve_lib = static_library('lockstep_serve', 'serve.cc', 'handlers/handler_monitor.cc', 'handlers/handler_report.cc', 'handlers/stack_trace.cc',
  kwargs: judge_settings, dependencies: serve_deps)
serve_dep = declare_dependency(link_with: serve_lib, include_directories: root_inc, dependencies: serve_deps)

subdir('embedded')

# Sanitizers bring an allocator of their own.
allocator_dep = get_option('b_sanitize') == 'none' ? dependency('jemalloc', required: not is_subproject) : declare_dependency()
daemon_dep = declare_dependency(dependencies: [serve_dep, allocator_dep])

# Tests that use etcd's flags are in apps/lockstepd.
test('hosting', executable('hosting_test',
  'service_program_test.cc',
  'log_directory_test.cc',
  '../settings/dns/discovery_dns_test.cc', '../settings/dns/service_records_test.cc',
  '../settings/machine_memory_test.cc', 'process/process_files_test.cc',
  'service_help_test.cc', 'service_settings_test.cc',
  '../settings/urls_test.cc', '../settings/values_test.cc',
  '../replay/child_text_test.cc',
  implicit_include_directories: false, dependencies: [serve_dep, test_dep]))
