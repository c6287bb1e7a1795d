# A library of its own, except for import_announcer.cc and import_record.cc, which a running member needs.
import_lib = static_library('lockstep_import', 'commands.cc', 'conversion.cc', 'database_digest.cc', 'directory_switch.cc', 'etcd_directory.cc',
  'etcd_members.cc', 'import.cc', 'source_choice.cc', 'wal_reader.cc', kwargs: library_settings, dependencies: [etcd_dep, json_dep])
import_dep = declare_dependency(link_with: import_lib, include_directories: root_inc, dependencies: etcd_dep)

test('import', executable('import_test', 'database_digest_test.cc', 'etcd_members_test.cc', 'import_test.cc', 'source_choice_test.cc',
  'wal_reader_test.cc', implicit_include_directories: false, dependencies: [import_dep, io_sim_dep, test_dep]), timeout: 120)
