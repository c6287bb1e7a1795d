faulty_sim_exe = executable('faulty_sim', 'faulty_sim.cc', proto_code.process('faulty.proto'),
  implicit_include_directories: false, dependencies: [simulation_dep, without_lines], override_options: 'optimization=0')
test('campaign', python, args: [files('campaign_test.py'), faulty_sim_exe], suite: 'sim', timeout: 600)
test('campaign_workflow', python, args: [files('workflow_test.py'), lockstep_exe], suite: 'long')  # ./test --nightly installs actionlint

# With fresh seeds. Each night first replays the failures of the nights before.
test('campaign_of_lockstepd', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['campaign', meson.current_build_dir() / 'lockstepd', '--time-limit', '30m'])
test('campaign_of_a_service', jobs_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['campaign', meson.current_build_dir() / 'queue', '--time-limit', '10m'])
