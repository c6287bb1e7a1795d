orders_proto = custom_target('orders_proto', input: 'orders.proto', output: ['orders.pb.cc', 'orders.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'orders.proto'])
orders_dep = declare_dependency(link_with: static_library('orders', orders_proto, dependencies: protobuf_dep), sources: orders_proto[1],
  include_directories: '.')

# Only this example needs libcurl. Without it there is no `ordersd`, and no test of it.
curl_dep = dependency('libcurl', include_type: 'system', required: false, disabler: true)
ordersd_exe = executable('ordersd', 'main.cc', dependencies: [orders_dep, daemon_dep, curl_dep, without_lines])
orders_sim_exe = executable('orders_sim', 'sim_main.cc', dependencies: [orders_dep, simulation_dep, without_lines], override_options: light_optimization)

test('orders_property', executable('orders_test', 'orders_test.cc', 'unit_test.cc', dependencies: [orders_dep, simulation_dep, test_dep]))
gtest_dep = dependency('gtest_main', include_type: 'system', required: false, disabler: true)
test('orders_googletest', executable('orders_google_test', 'google_test.cc', dependencies: [orders_dep, simulation_dep, gtest_dep, without_lines],
  override_options: 'optimization=0'))
test('orders_sim', simulate, suite: 'sim', timeout: 300, args: [orders_sim_exe, '12'])
test('orders_sim_long', orders_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '13..500', '--jobs', '2', '--traces', meson.current_build_dir()])
