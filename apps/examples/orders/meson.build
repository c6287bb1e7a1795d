orders_proto = custom_target('orders_proto', input: 'orders.proto', output: ['orders.pb.cc', 'orders.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'orders.proto'])
orders_dep = declare_dependency(link_with: static_library('orders', orders_proto, dependencies: protobuf_dep), sources: orders_proto[1],
  include_directories: '.')

# Only `ordersd` needs libcurl. Its tests run through needs.sh with `with_ordersd`, so that they count as skipped without it.
curl_dep = dependency('libcurl', include_type: 'system', required: false)
if curl_dep.found()
  ordersd_exe = executable('ordersd', 'main.cc', dependencies: [orders_dep, daemon_dep, curl_dep, without_lines])
  with_ordersd = [ordersd_exe, python.full_path()]
else
  ordersd_exe = 'libcurl'  # no such file exists, so a test reports that libcurl is not installed
  with_ordersd = [ordersd_exe]
endif
orders_sim_exe = executable('orders_sim', 'sim_main.cc', dependencies: [orders_dep, simulation_dep, without_lines], override_options: light_optimization)

test('orders_property', executable('orders_test', 'orders_test.cc', 'unit_test.cc', dependencies: [orders_dep, simulation_dep, test_dep]))
gtest_dep = dependency('gtest_main', include_type: 'system', required: false)
if gtest_dep.found()
  test('orders_googletest', executable('orders_google_test', 'google_test.cc', dependencies: [orders_dep, simulation_dep, gtest_dep, without_lines],
    override_options: 'optimization=0'))
else
  test('orders_googletest', needs, args: 'GoogleTest')
endif

# The README's first bug. Unlike planted_sim, this program compiles no part of the framework again.
double_charge = custom_target('double_charge', output: 'double_charge.cc', depfile: 'double_charge.d', command: [plant,
  'sim/bugs/examples/orders-no-key.patch', 'apps/examples/orders/orders.h', 'apps/examples/orders/simulation.h', 'apps/examples/orders/sim_main.cc'])
double_charge_sim_exe = executable('double_charge_sim', double_charge, dependencies: [orders_dep, simulation_dep, without_lines],
  override_options: light_optimization)
test('readme_commands', python, args: [files('readme_test.py', '../../../README.md'), double_charge_sim_exe], suite: 'sim', timeout: 300)

test('orders_sim', simulate, suite: 'sim', timeout: 300, args: [orders_sim_exe, '12'])
test('orders_sim_long', orders_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '13..500', '--jobs', '2', '--traces', meson.current_build_dir()])
