io_recording_lib = static_library('lockstep_io_recording', 'disk.cc', 'entry.cc', 'log.cc', 'loop.cc', 'network.cc', 'record.cc', 'workers.cc', 'world.cc',
  kwargs: library_settings, dependencies: [io_dep, base_dep, absl_hash_map_dep])
io_recording_dep = declare_dependency(link_with: io_recording_lib, include_directories: root_inc, dependencies: [io_dep, base_dep, absl_hash_map_dep])

test('io_recording', executable('io_recording_test', 'world_test.cc', implicit_include_directories: false, dependencies: [io_recording_dep, io_sim_dep, test_dep]))
