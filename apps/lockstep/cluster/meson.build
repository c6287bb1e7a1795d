# `lockstep status`, `lockstep member`, `lockstep alarm` and `lockstep crashes`.
cluster_admin_deps = [doctor_dep, crashes_messages_dep]
cluster_admin_lib = static_library('lockstep_cluster_admin', 'admin_client.cc', 'admin_commands.cc', 'admin_errors.cc', 'changes.cc',
  'admin_options.cc', 'crash_commands.cc', 'member_list.cc', 'new_member.cc', 'status_report.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: cluster_admin_deps, override_options: light_optimization)
cluster_admin_dep = declare_dependency(link_with: cluster_admin_lib, include_directories: root_inc, dependencies: cluster_admin_deps)

test('cluster_admin', executable('cluster_admin_test', 'admin_errors_test.cc', 'member_list_test.cc', 'new_member_test.cc', 'status_report_test.cc',
  implicit_include_directories: false, dependencies: [cluster_admin_dep, test_dep], override_options: light_optimization))
