# Recordings on disk, and the daemon's recorder.
flight_deps = [io_tape_dep, io_real_dep, blanking_dep, etcd_dep, json_dep]
flight_lib = static_library('lockstep_flight', 'blocks.cc', 'fatal_signals.cc', 'file_calls.cc', 'old_pages.cc', 'outside.cc', 'recorder.cc',
  'recording.cc', 'shelf.cc', 'tape_writer.cc', include_directories: root_inc, implicit_include_directories: false, dependencies: flight_deps)
flight_dep = declare_dependency(link_with: flight_lib, include_directories: root_inc, dependencies: flight_deps)

test('flight', executable('flight_test', 'old_pages_test.cc', 'tape_writer_test.cc', implicit_include_directories: false,
  dependencies: [flight_dep, test_dep]), timeout: 120)
