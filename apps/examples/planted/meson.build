# One program has all the bugs of plant.py's SWITCHED. Its own copy of core/service and of bank.cc takes the place of the libraries'.
planted_source = custom_target('planted_source', output: 'planted.cc', depfile: 'planted.d',
  command: [bank_python, files('../plant.py'), '--switched', meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'])
planted_sim_exe = executable('planted_sim', 'main.cc', planted_source, cpp_args: example_build, implicit_include_directories: false,
  dependencies: [jobs_workload_dep, bank_workload_dep], override_options: light_optimization)

# For each bug: the scenario, the oracle that must find it, and the suite.
foreach bug, expected : {
  'old-stamp': ['jobs', 'jobs', 'sim'],
  'coarse-stamp': ['jobs', 'timers', 'long'],
  'one-tick': ['jobs', 'timers', 'long'],
  'again': ['jobs', 'jobs', 'sim'],
  'new-session': ['jobs', 'jobs', 'long'],
  'snapshot-wakes-none': ['jobs', 'waiting calls', 'long'],
  'garbage-stays': ['jobs', 'store', 'long'],
  'no-read-index': ['jobs', 'jobs', 'long'],
  'no-rollback': ['bank', 'bank', 'long'],
  'oneself': ['bank', 'bank', 'long'],
}
  test('planted_' + bug, bank_python, suite: expected[2], timeout: 300, env: {'LOCKSTEP_BUG': bug},
    args: [files('../mistakes_test.py'), planted_sim_exe, expected[1], expected[0]])
endforeach
