io_sim_deps = [io_dep, base_dep]
io_sim_sources = files('clock.cc', 'connection.cc', 'decisions.cc', 'dial.cc', 'disk.cc', 'events.cc', 'fabric.cc',
  'faults.cc', 'file_image.cc', 'host.cc', 'inode.cc', 'late_accept.cc', 'late_work.cc', 'loop.cc', 'network.cc', 'node.cc', 'observer.cc',
  'simulation.cc', 'tls.cc', 'turns.cc', 'volume.cc', 'workers.cc', 'world.cc')
io_sim_lib = static_library('lockstep_io_sim', io_sim_sources, kwargs: library_settings, dependencies: io_sim_deps)
io_sim_dep = declare_dependency(link_with: io_sim_lib, include_directories: root_inc, dependencies: io_sim_deps)
