wal_deps = [io_dep, base_dep]
wal_sources = files('archive.cc', 'batch.cc', 'format.cc', 'housekeeping.cc', 'judge.cc', 'recover.cc', 'replay.cc', 'salvage.cc', 'scan.cc',
  'scrub.cc', 'segments.cc', 'wal.cc')
wal_lib = static_library('lockstep_wal', wal_sources, kwargs: library_settings, dependencies: wal_deps)
wal_dep = declare_dependency(link_with: wal_lib, include_directories: root_inc, dependencies: wal_deps)

test('wal', executable('wal_test', 'archive_test.cc', 'batch_test.cc', 'crash_test.cc', 'format_test.cc', 'judge_test.cc', 'replay_test.cc',
  'salvage_test.cc', 'segments_test.cc', 'test_member.cc', 'wal_test.cc',
  implicit_include_directories: false,
  dependencies: [wal_dep, io_sim_dep, test_dep]))
