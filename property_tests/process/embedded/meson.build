# Members inside a program (lockstep/member.h), with real threads, disks and peers. The test links nothing of a daemon's process.
embedded_test_exe = executable('embedded_test', 'calls_test.cc', 'cluster_test.cc', 'process_test.cc',
  implicit_include_directories: false, dependencies: [features_dep, embedded_dep, sqlite_dep, test_dep])
test('embedded', embedded_test_exe, suite: 'process', timeout: 600)

# One member and its calling threads, for a test of three processes and for the benchmark.
embedded_host_exe = executable('embedded_host', 'host.cc', implicit_include_directories: false,
  dependencies: [features_dep, embedded_dep, allocator_dep, without_lines], override_options: light_optimization)
serve_main_exe = executable('serve_main', 'serve_main.cc', implicit_include_directories: false,
  dependencies: [features_dep, daemon_dep, sqlite_dep, without_lines], override_options: 'optimization=0')
test('embedded_processes', python, args: [files('processes_test.py'), embedded_host_exe, serve_main_exe], suite: 'process', timeout: 600)
test('embedded_tool', python, args: [files('tool_test.py'), embedded_host_exe, lockstep_exe], suite: 'process', timeout: 300)
