# The shell around a node, which lockstepd and every service's daemon share (program.h).
build_args = ['-DLOCKSTEP_VERSION="' + meson.project_version() + '"', '-DLOCKSTEP_BUILD="' + build_text + '"']

# Settings and directories. The tool `lockstep` uses these too.
settings_deps = [node_dep, flight_files_dep, io_real_dep, tls_dep]
settings_lib = static_library('lockstep_settings',
  'command_line.cc', 'config_file.cc', 'config_keys.cc', 'discovery_dns.cc', 'discovery_options.cc', 'file_text.cc', 'flags.cc',
  'host_names.cc', 'log_directory.cc', 'log_options.cc', 'machine_memory.cc', 'markers.cc', 'options.cc', 'paths.cc', 'process_files.cc',
  'program.cc', 'recorded_flags.cc', 'service_records.cc', 'small_file.cc', 'tls_options.cc', 'tracing_options.cc', 'urls.cc', 'usage.cc',
  'values.cc', 'volume_names.cc', 'yaml_document.cc', 'yaml_repairs.cc',
  kwargs: library_settings, cpp_args: build_args, dependencies: settings_deps + [cxxopts_dep, yaml_dep])
settings_dep = declare_dependency(link_with: settings_lib, include_directories: root_inc, dependencies: settings_deps)

# The running process.
shell_deps = [settings_dep, flight_dep]
shell_lib = static_library('lockstep_shell',
  'check.cc', 'daemon.cc', 'data_directory_check.cc', 'discovery.cc', 'machine.cc', 'memory_lock.cc', 'process_tools.cc', 'run.cc',
  'handover.cc', 'renewal_trigger.cc', 'supervisor.cc',
  kwargs: library_settings, dependencies: shell_deps)
shell_dep = declare_dependency(link_with: shell_lib, include_directories: root_inc, dependencies: shell_deps)

# The replay of flight recordings.
playback_deps = [settings_dep, flight_dep, cli_dep]
playback_lib = static_library('lockstep_playback',
  'replay/arguments.cc', 'replay/child_text.cc', 'replay/job_threads.cc', 'replay/player.cc', 'replay/replay_command.cc',
  'replay/replayed_state.cc', 'replay/scratch_files.cc',
  kwargs: judge_settings, cpp_args: build_args, dependencies: playback_deps)
playback_dep = declare_dependency(link_with: playback_lib, include_directories: root_inc, dependencies: playback_deps)

# Turns recordings into timelines and simulator plans, for the tool and for a service's simulator. No daemon links it.
incident_deps = [playback_dep, runs_dep, sim_node_dep]
incident_lib = static_library('lockstep_incident',
  'incident/command_line.cc', 'incident/incident.cc', 'incident/incident_log.cc', 'incident/replay_observer.cc',
  'incident/stage_command.cc', 'incident/staged_plan.cc',
  kwargs: judge_settings, dependencies: incident_deps)
incident_dep = declare_dependency(link_with: incident_lib, include_directories: root_inc, dependencies: incident_deps)

# lockstep::serve().
serve_deps = [shell_dep, playback_dep, service_dep]
serve_lib = static_library('lockstep_serve', 'serve.cc', 'service_program.cc',
  kwargs: judge_settings, cpp_args: build_args, dependencies: serve_deps)
serve_dep = declare_dependency(link_with: serve_lib, include_directories: root_inc, dependencies: serve_deps)

# Sanitizers bring an allocator of their own, and another project chooses its own.
allocator_dep = get_option('b_sanitize') == 'none' and not is_subproject ? dependency('jemalloc') : []
daemon_dep = declare_dependency(dependencies: [serve_dep, allocator_dep])

# Tests that use etcd's flags are in apps/lockstepd.
test('shell', executable('shell_test',
  'discovery_dns_test.cc', 'log_directory_test.cc', 'machine_memory_test.cc', 'process_files_test.cc', 'replay/child_text_test.cc',
  'service_program_test.cc', 'service_records_test.cc', 'urls_test.cc', 'values_test.cc',
  implicit_include_directories: false, dependencies: [serve_dep, test_dep]))
