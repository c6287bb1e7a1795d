# The interfaces of a world, and the wrappers that fit any world.
io_deps = [base_dep, absl_hash_map_dep]
io_sources = files('address.cc', 'budget.cc', 'certificate.cc', 'measures.cc', 'memory_ledger.cc', 'network.cc', 'label_counts.cc',
  'tls/handshake.cc', 'tls/handshake_queue.cc', 'tls/secure_listener.cc', 'tls/secure_network.cc', 'tls/secure_stream.cc',
  'recording/disk.cc', 'recording/entry.cc', 'recording/log.cc', 'recording/loop.cc', 'recording/network.cc', 'recording/record.cc',
  'recording/workers.cc', 'recording/world.cc',
)
io_lib = static_library('lockstep_io', io_sources, kwargs: library_settings, dependencies: io_deps)
io_dep = declare_dependency(link_with: io_lib, include_directories: root_inc, dependencies: io_deps)

subdir('sim')
subdir('real')

test('io_sim', executable('io_sim_test',
  'certificate_test.cc', 'histogram_test.cc', 'measures_test.cc', 'sim/budget_test.cc', 'sim/decisions_test.cc', 'sim/disk_test.cc',
  'sim/inode_test.cc', 'sim/late_accept_test.cc', 'sim/late_work_test.cc', 'sim/memory_ledger_test.cc', 'sim/network_test.cc',
  'sim/simulation_test.cc', 'sim/volume_test.cc',
  'recording/world_test.cc',
  implicit_include_directories: false, dependencies: [io_sim_dep, test_dep]))
