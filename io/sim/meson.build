io_sim_deps = [io_dep, io_tls_dep, base_dep]
io_sim_sources = files('clock.cc', 'connection.cc', 'decisions.cc', 'dial.cc', 'disk.cc', 'events.cc', 'fabric.cc',
  'faults.cc', 'file_image.cc', 'host.cc', 'inode.cc', 'late_accept.cc', 'late_work.cc', 'loop.cc', 'network.cc', 'node.cc', 'observer.cc',
  'simulation.cc', 'tls.cc', 'turns.cc', 'volume.cc', 'workers.cc', 'world.cc')
io_sim_lib = static_library('lockstep_io_sim', io_sim_sources, kwargs: library_settings, dependencies: io_sim_deps)
io_sim_dep = declare_dependency(link_with: io_sim_lib, include_directories: root_inc, dependencies: io_sim_deps)

test('io_sim', executable('io_sim_test', '../certificate_test.cc', '../histogram_test.cc', '../measures_test.cc', 'budget_test.cc', 'decisions_test.cc', 'disk_test.cc', 'inode_test.cc', 'late_accept_test.cc', 'late_work_test.cc', 'memory_ledger_test.cc', 'network_test.cc',
  'simulation_test.cc', 'volume_test.cc',
  implicit_include_directories: false,
  dependencies: [io_sim_dep, test_dep]))
