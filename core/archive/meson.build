# The log archive: the archiver, its files, and their replay.
archive_lib = static_library('lockstep_archive',
  'archiver.cc', 'base_download.cc', 'catalog.cc', 'expiry.cc', 'file.cc', 'points.cc', 'replay.cc', 'target.cc', 'times.cc',
  'upkeep.cc', 'writer.cc', 'writer_queue.cc',
  kwargs: library_settings, dependencies: node_dep)
archive_dep = declare_dependency(link_with: archive_lib, include_directories: root_inc, dependencies: node_dep)

test('archive', executable('archive_test', 'expiry_test.cc', 'writer_test.cc',
  implicit_include_directories: false, dependencies: [archive_dep, io_sim_dep, test_dep]))
