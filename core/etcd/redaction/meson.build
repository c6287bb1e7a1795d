# A library of its own: only who records needs it.
redaction_lib = static_library('lockstep_redaction', 'redaction.cc', 'json.cc', 'message.cc', 'packets.cc',
  kwargs: library_settings, dependencies: etcd_deps)
redaction_dep = declare_dependency(link_with: redaction_lib, include_directories: root_inc, dependencies: etcd_deps)

test('redaction', executable('redaction_test', 'redaction_test.cc', implicit_include_directories: false, dependencies: [redaction_dep, etcd_dep, test_dep]))
