# The shell around a node, which lockstepd and every service's daemon share (apps/settings/program.h).

# The running process.
shell_deps = [settings_dep, cli_dep]
shell_lib = static_library('lockstep_shell',
  'check.cc', 'daemon.cc', 'discovery.cc', 'run.cc',
  'dev/child_member.cc', 'dev/dev_command.cc', 'dev/local_cluster.cc',
  'process/directory_identity.cc', 'process/handover.cc', 'process/loaded_libraries.cc', 'process/machine.cc', 'process/memory_lock.cc',
  'process/process_files.cc', 'process/process_tools.cc', 'process/supervisor.cc',
  kwargs: judge_settings, dependencies: shell_deps)
shell_dep = declare_dependency(link_with: shell_lib, include_directories: root_inc, dependencies: shell_deps)

# lockstep::serve().
serve_deps = [shell_dep, commands_dep, absl_symbolize_dep]
serve_lib = static_library('lockstep_serve', 'jwt_authenticator.cc', 'serve.cc', 'service_flags.cc', 'service_program.cc',
  'handlers/build_notes.cc', 'handlers/crash_files.cc',
  'handlers/handler_monitor.cc', 'handlers/handler_report.cc', 'handlers/stack_trace.cc',
  kwargs: judge_settings, dependencies: serve_deps)
serve_dep = declare_dependency(link_with: serve_lib, include_directories: root_inc, dependencies: serve_deps)

# Sanitizers bring an allocator of their own.
allocator_dep = get_option('b_sanitize') == 'none' ? dependency('jemalloc', required: not is_subproject) : declare_dependency()
daemon_dep = declare_dependency(dependencies: [serve_dep, allocator_dep])

# Tests that use etcd's flags are in apps/lockstepd.
test('shell', executable('shell_test',
  'service_program_test.cc',
  'log_directory_test.cc',
  '../settings/dns/discovery_dns_test.cc', '../settings/dns/service_records_test.cc',
  '../settings/machine_memory_test.cc', 'process/process_files_test.cc',
  '../settings/urls_test.cc', '../settings/values_test.cc',
  '../flight/replay/child_text_test.cc',
  implicit_include_directories: false, dependencies: [serve_dep, test_dep]))
