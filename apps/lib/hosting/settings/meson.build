release_source = vcs_tag(input: 'release.cc.in', output: 'release.cc', fallback: 'unknown',
  command: [find_program('python3').full_path(), meson.project_source_root() / 'apps/packages/commit.py'])
release_lib = static_library('lockstep_release', release_source, kwargs: library_settings, dependencies: base_dep,
  cpp_args: ['-DLOCKSTEP_VERSION="' + meson.project_version() + '"', '-DLOCKSTEP_LIBRARIES="' + libraries_text + '"'])

# Settings, the checks of the directories that they name, and the flight recorder.
# The tool `lockstep` and the replay of recordings use these without a running daemon.
settings_deps = [node_dep, io_real_dep, flight_files_dep]
settings_lib = static_library('lockstep_settings',
  'command_line.cc', 'config_file.cc', 'config_keys.cc', 'discovery_options.cc', 'file_text.cc', 'flags.cc', 'foreign_variables.cc',
  'log_options.cc', 'open_administration.cc', 'options.cc', 'program.cc', 'small_file.cc', 'tls_options.cc', 'tracing_options.cc', 'urls.cc',
  'ignored_settings.cc', 'machine_memory.cc', 'usage.cc', 'values.cc', 'yaml_document.cc', 'yaml_repairs.cc',
  '../directory/data_directory_check.cc',
  '../directory/log_directory.cc', '../directory/markers.cc', '../directory/paths.cc', '../directory/volume_names.cc',
  'dns/discovery_dns.cc', 'dns/host_names.cc', 'dns/service_records.cc',
  recorder_sources,
  kwargs: judge_settings, dependencies: settings_deps + [cxxopts_dep, yaml_dep])
settings_dep = declare_dependency(link_with: [settings_lib, release_lib], include_directories: root_inc, dependencies: settings_deps)
