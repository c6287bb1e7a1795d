# A library of its own: only who records needs it.
blanking_lib = static_library('lockstep_blanking', 'blanking.cc', 'headers.cc', 'hpack.cc', 'http1.cc', 'http2.cc', 'json.cc', 'message.cc',
  'packets.cc', kwargs: library_settings, dependencies: etcd_deps)
blanking_dep = declare_dependency(link_with: blanking_lib, include_directories: root_inc, dependencies: etcd_deps)

test('blanking', executable('blanking_test', 'blanking_test.cc', implicit_include_directories: false, dependencies: [blanking_dep, etcd_dep, test_dep]))
