mvcc_deps = [sqlite_backend_dep, base_dep, api_dep, absl_btree_dep]
mvcc_lib = static_library('lockstep_mvcc', files('compaction.cc', 'hash.cc', 'history_scan.cc', 'key_history.cc', 'key_index.cc',
    'key_leaf.cc', 'loader.cc', 'quick_hash.cc', 'range_count.cc', 'record.cc', 'row_checksums.cc', 'row_runs.cc', 'store.cc'),
  kwargs: library_settings, dependencies: mvcc_deps)
mvcc_dep = declare_dependency(link_with: mvcc_lib, include_directories: root_inc, dependencies: mvcc_deps)

test('mvcc', executable('mvcc_test', 'compaction_test.cc', 'hash_test.cc', 'history_scan_test.cc', 'key_index_test.cc', 'loader_test.cc', 'record_test.cc', 'row_runs_test.cc',
  'blocks_test.cc', 'store_test.cc',
  implicit_include_directories: false,
  dependencies: [mvcc_dep, io_sim_dep, test_dep]))
