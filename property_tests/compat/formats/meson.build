# Golden files of every format: traces/formats/README.md.
formats_exe = executable('formats_test', 'archive_test.cc', 'golden.cc', 'lineage_test.cc', 'main.cc', 'peer_test.cc', 'repair_test.cc', 'replicated_test.cc', 'rows_test.cc', 'service_test.cc', 'store_test.cc',
  'tools_test.cc', 'wal_test.cc', implicit_include_directories: false, dependencies: [sim_etcd_dep, service_dep, test_dep])
test('formats', formats_exe, args: [meson.project_source_root() / 'traces/formats'])
