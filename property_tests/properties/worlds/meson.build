# One set of contract tests, one program per world: each links its own factory file.
worlds_test_sources = files('clock_test.cc', 'directory_test.cc', 'log_file_test.cc', 'loop_test.cc', 'network_test.cc',
  'page_file_test.cc', 'stream_property_test.cc', 'stream_test.cc', 'workers_test.cc')
worlds_test_lib = static_library('worlds_test', worlds_test_sources, include_directories: root_inc,
  implicit_include_directories: false, dependencies: [io_dep, base_dep, test_dep],
  override_options: light_optimization)
worlds_test_dep = declare_dependency(link_whole: worlds_test_lib, dependencies: [io_dep, base_dep, test_dep])

test('worlds_real', executable('worlds_real_test', 'real_world.cc', implicit_include_directories: false,
  dependencies: [worlds_test_dep, io_real_dep]), timeout: 120)
test('worlds_sim', executable('worlds_sim_test', 'sim_world.cc', implicit_include_directories: false,
  dependencies: [worlds_test_dep, io_sim_dep]), timeout: 120)
# Of these only what concerns the network.
worlds_of_tls = ['--test-case=network:*,stream:*']
test('worlds_tls_real', executable('worlds_tls_real_test', 'tls_real_world.cc', implicit_include_directories: false,
  dependencies: [worlds_test_dep, io_real_dep]), args: worlds_of_tls, timeout: 120)
test('worlds_tls_sim', executable('worlds_tls_sim_test', 'tls_sim_world.cc', implicit_include_directories: false,
  dependencies: [worlds_test_dep, io_sim_dep]), args: worlds_of_tls, timeout: 120)

# What stands on the network of a world.
test('peers_real', executable('peers_real_test', 'peer_test.cc', 'real_world.cc', implicit_include_directories: false,
  dependencies: [peer_dep, io_real_dep, test_dep]), timeout: 120)
test('peers_sim', executable('peers_sim_test', 'peer_test.cc', 'sim_world.cc', implicit_include_directories: false,
  dependencies: [peer_dep, io_sim_dep, test_dep]), timeout: 120)
