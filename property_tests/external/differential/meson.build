# Our server against a real etcd 3.4 (Debian's etcd-server), where there is one.
differential_lib = static_library('lockstep_differential', 'auth_expected.cc', 'auth_generator.cc', 'auth_known.cc', 'auth_side.cc', 'command_line.cc', 'coverage.cc', 'epochs.cc', 'expected.cc', 'generator.cc', 'group.cc',
  'lease_expected.cc', 'lease_generator.cc', 'lease_names.cc', 'lease_observe.cc',
  'member_expected.cc', 'member_generator.cc', 'member_names.cc', 'member_observe.cc', 'member_run.cc', 'observe.cc', 'observe_range.cc', 'observe_txn.cc',
  'request.cc', 'run.cc', 'server_process.cc', 'servers.cc', 'shapes.cc', 'shrink.cc', 'watch_generator.cc', 'watch_pair.cc', 'watch_side.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: [api_dep, rpc_dep, io_real_dep],
  override_options: light_optimization)
differential_dep = declare_dependency(link_with: differential_lib, dependencies: [api_dep, rpc_dep, io_real_dep])
differential_exe = executable('differential', 'main.cc', implicit_include_directories: false, dependencies: [differential_dep, without_lines])
differential_members_exe = executable('differential_members', 'member_main.cc', implicit_include_directories: false,
  dependencies: [differential_dep, without_lines])
differential_watches_exe = executable('differential_watches', 'watch_main.cc', implicit_include_directories: false, dependencies: [differential_dep, without_lines])
differential_auth_exe = executable('differential_auth', 'auth_main.cc', implicit_include_directories: false, dependencies: [differential_dep, without_lines])

test('differential_parts', executable('differential_parts_test', 'epochs_test.cc', 'expected_test.cc', 'lease_test.cc', 'member_test.cc', 'request_test.cc', 'shrink_test.cc',
  implicit_include_directories: false, dependencies: [differential_dep, test_dep]))

# What it lists as expected are differences from 3.4, so it has to be one.
test('differential', needs, args: [etcd_3_4, differential_exe, lockstepd_exe, etcd_3_4], suite: 'process', timeout: 600)
test('differential_50000', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_4, differential_exe, lockstepd_exe, etcd_3_4, '--requests', '50000', '--seed', '2', '--each', '20'])
test('differential_watches', needs, args: [etcd_3_4, differential_watches_exe, lockstepd_exe, etcd_3_4, '--requests', '600', '--epoch', '300'], suite: ['process', 'slow'], timeout: 600)
test('differential_watches_8000', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_4, differential_watches_exe, lockstepd_exe, etcd_3_4, '--requests', '8000', '--seed', '2', '--each', '5'])
# Memberships are mostly waiting: for connections to be old enough, and for elections.
test('differential_members', needs, suite: ['process', 'slow'], timeout: 300,
  args: [etcd_3_4, differential_members_exe, lockstepd_exe, etcd_3_4, '--first', '3', '--epochs', '5'])
test('differential_members_healthy', needs, suite: ['process', 'slow'], timeout: 300,
  args: [etcd_3_4, differential_members_exe, lockstepd_exe, etcd_3_4, '--first', '1', '--epochs', '2'])
test('differential_members_26', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_4, differential_members_exe, lockstepd_exe, etcd_3_4, '--epochs', '26', '--seed', '2'])

# Of 3.7 hardly any difference is expected: it is the release that we follow.
test('differential_3_7', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_7, differential_exe, lockstepd_exe, etcd_3_7, '--requests', '20000', '--seed', '3'])
test('differential_watches_3_7', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_7, differential_watches_exe, lockstepd_exe, etcd_3_7, '--requests', '4000', '--seed', '3'])
test('differential_members_3_7', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_7, differential_members_exe, lockstepd_exe, etcd_3_7, '--epochs', '10', '--seed', '3'])
test('differential_auth_3_7', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_7, differential_auth_exe, lockstepd_exe, etcd_3_7, '--requests', '10000', '--seed', '3', '--each', '2'])
test('differential_signed_auth_3_7', needs, suite: 'long', timeout: 1800,
  args: [etcd_3_7, differential_auth_exe, lockstepd_exe, etcd_3_7, '--requests', '3000', '--seed', '4', '--signed', '1'])
