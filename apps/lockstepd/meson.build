# What lockstepd adds to apps/lib/hosting/daemon. The tool `lockstep` uses it too.
flags_deps = [settings_dep, etcd_dep]
flags_lib = static_library('lockstepd_flags', 'auth_options.cc', 'compaction_options.cc', 'etcd_files.cc', 'feature_gates.cc', 'options.cc',
  'program.cc', 'renamed_flags.cc', 'standby_options.cc', kwargs: judge_settings, dependencies: flags_deps)
flags_dep = declare_dependency(link_with: flags_lib, include_directories: root_inc, dependencies: flags_deps)

test('lockstepd', executable('lockstepd_test', 'log_options_test.cc', 'tracing_options_test.cc', 'discovery_options_test.cc',
  'auth_options_test.cc', 'command_line_test.cc', 'compaction_options_test.cc', 'config_file_test.cc', 'tls_options_test.cc',
  'options_test.cc', 'size_flags_test.cc', 'spellings_test.cc', 'standby_options_test.cc',
  implicit_include_directories: false, dependencies: [flags_dep, test_dep]))

lockstepd_exe = executable('lockstepd', 'etcd_disks.cc', 'etcd_importer.cc', 'main.cc', include_directories: root_inc,
  implicit_include_directories: false, dependencies: [flags_dep, hosting_dep, allocator_dep], install: true)
