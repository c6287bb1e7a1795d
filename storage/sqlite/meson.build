sqlite_backend_deps = [io_dep, base_dep, sqlite_dep, threads_dep, absl_btree_dep]
sqlite_backend_sources = files('appended_rows.cc', 'backend.cc', 'batcher.cc', 'cached_reader.cc', 'job_policy.cc', 'scrubber.cc', 'writer_state.cc',
  'cold_rows.cc', 'connection.cc', 'directory.cc', 'file_format.cc', 'files.cc', 'jobs.cc', 'key_table.cc',
  'pack_format.cc', 'recent_packs.cc', 'row_cursor.cc', 'page.cc', 'page_source.cc',
  'reader.cc', 'receiver.cc', 'recent_rows.cc', 'space_guard.cc', 'row_reader.cc', 'salvage.cc', 'schema.cc', 'scrub.cc', 'shm.cc', 'snapshot_builder.cc', 'snapshot_format.cc',
  'snapshot_reader.cc', 'sources.cc', 'store_walk.cc', 'tail.cc', 'value_reader.cc', 'vfs.cc', 'guest.cc', 'volume_format.cc', 'volumes.cc', 'writer.cc')
sqlite_backend_lib = static_library('lockstep_sqlite_backend', sqlite_backend_sources, kwargs: library_settings, dependencies: sqlite_backend_deps)
sqlite_backend_dep = declare_dependency(link_with: sqlite_backend_lib, include_directories: root_inc,
  dependencies: sqlite_backend_deps)

sqlite_backend_test_exe = executable('sqlite_backend_test', 'backend_test.cc', 'crash_test.cc', 'damage_test.cc', 'files_test.cc',
  'job_policy_test.cc', 'misread_test.cc', 'packs_test.cc', 'page_test.cc', 'recent_rows_test.cc', 'row_snapshot_test.cc', 'scrub_test.cc', 'snapshot_format_test.cc', 'snapshot_test.cc', 'tail_test.cc', 'volumes_test.cc', 'writer_test.cc',
  'shm_stress_test.cc',
  implicit_include_directories: false,
  dependencies: [sqlite_backend_dep, io_sim_dep, test_dep])
test('sqlite_backend', sqlite_backend_test_exe, timeout: 120)
# For ThreadSanitizer. The other cases run in one thread.
test('sqlite_threads', sqlite_backend_test_exe, args: '--source-file=*/shm_stress_test.cc', suite: 'compilers', timeout: 120)
