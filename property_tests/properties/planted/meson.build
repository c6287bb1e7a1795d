# The planted bugs in the subfolders of sim/bugs. Each is a test: its oracle must find it.
bugs_root = meson.project_source_root() / 'sim/bugs'
patches = {}
foreach folder : ['services', 'examples']
  # Meson sees a new patch when it next configures the build.
  patches += {folder: run_command('ls', bugs_root / folder, check: true).stdout().split()}
endforeach
planted_patches = []
foreach folder, names : patches
  foreach name : names
    planted_patches += 'sim/bugs' / folder / name
  endforeach
endforeach

subdir('bank')

# One program has all bugs of services. Its own copy of the framework takes the place of the libraries'. The bank is among its services,
# because its handlers fail after they have changed a row.
bank = 'property_tests/properties/planted/bank'
planted_source = custom_target('planted_source', output: 'planted.cc', depfile: 'planted.d', command: [plant, planted_patches,
  'lockstep', 'core/replica', 'core/peer', 'core/service', 'core/archive', 'storage/sqlite',
  bank / 'bank.h', bank / 'bank.cc', bank / 'simulation.h',
  'apps/examples/queue/queue.h', 'apps/examples/queue/simulation.h',
  'apps/examples/orders/orders.h', 'apps/examples/orders/simulation.h',
  'property_tests/properties/planted/main.cc.in'])
# A bug may leave a variable unused, so warnings are off.
planted_sim_exe = executable('planted_sim', planted_source, service_ui_assets, peer_generated, cpp_args: '-w',
  dependencies: [bank_dep, jobs_dep, ledger_dep, orders_dep, features_dep, simulation_dep, without_lines], override_options: light_optimization)

# The others are in the suite `long`.
regular_suites = {
  'old-stamp': 'sim',
  'again': 'sim',
  'ledger-eviction-loses-id': 'sim',
  'features-empty-scan': ['sim', 'slow'],
  'features-key-per-attempt': 'sim',
  'slow-handler-not-announced': 'sim',
}
bug_test = files('bug_test.py')
foreach name : patches['services']
  bug = name.replace('.patch', '')
  test('planted_' + bug, python, args: [bug_test, planted_sim_exe, bugs_root / 'services' / name], suite: regular_suites.get(bug, 'long'),
    timeout: 900)
endforeach

examples_test = [files('examples_test.py'), planted_sim_exe, bugs_root / 'examples']
test('service_bugs', python, args: examples_test + ['PropertyTest'], timeout: 120)
test('service_findings', python, args: examples_test + ['FindingsTest'], suite: ['process', 'slow'], timeout: 300)
test('service_bugs_simulated', python, args: examples_test + ['SimulationTest'], suite: 'long', timeout: 1200)

# A bug in a user's etcd workload.
test('planted_queue-job-is-repeated', python, suite: 'sim', timeout: 300,
  args: [bug_test, queue_sim_repeats_exe, bugs_root / 'low_level/queue-job-is-repeated.patch'])
