# Recordings on disk. They need no server, so the build with TSan can afford their test.
flight_files_deps = [io_real_dep, json_dep]
flight_files_lib = static_library('lockstep_flight_files', 'blocks.cc', 'copy_on_write_disk.cc', 'file_calls.cc', 'kept_recordings.cc',
  'old_pages.cc', 'recording.cc', 'recording_directory.cc', 'recording_writer.cc', kwargs: library_settings, dependencies: flight_files_deps)
flight_files_dep = declare_dependency(link_with: flight_files_lib, include_directories: root_inc, dependencies: flight_files_deps)

# The daemon's recorder. It reads the same headers as apps/lib/hosting/settings, so that library compiles it.
recorder_sources = files('fatal_signals.cc', 'external_inputs.cc', 'recorder.cc', 'renewal_trigger.cc',
  '../hosting/recording/recorded_flags.cc')

test('flight', executable('flight_test', 'kept_recordings_test.cc', 'recording_writer_test.cc', implicit_include_directories: false,
  dependencies: [flight_files_dep, test_dep]), timeout: 120)
