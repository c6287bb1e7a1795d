# The parts of `lockstep doctor`.
doctor_deps = [snapshot_dep, bench_dep, flags_dep, rpc_dep, api_dep, tls_dep, io_real_dep, json_dep]
doctor_lib = static_library('lockstep_doctor', 'agreement_rules.cc', 'bundle.cc', 'doctor_command.cc', 'listener_rules.cc', 'facts.cc', 'metrics.cc',
  'finding.cc', 'gather.cc', 'cluster_rules.cc', 'member_rules.cc', 'http_fetch.cc', 'probe.cc', 'process_rules.cc', 'report.cc', 'rules.cc',
  'crash_rules.cc', 'standby_rules.cc', 'store_rules.cc', 'tar.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: doctor_deps)
doctor_dep = declare_dependency(link_with: doctor_lib, include_directories: root_inc, dependencies: doctor_deps)

test('doctor', executable('doctor_test', 'metrics_test.cc', 'report_test.cc', 'rules_test.cc', implicit_include_directories: false,
  dependencies: [doctor_dep, test_dep]))
