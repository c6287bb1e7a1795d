# The page of a report in a headless browser, which ./test --nightly installs. A good build has no broken promise to show: a service
# that executes retries again brings one.
test('report_page', python, suite: 'long', timeout: 600,
  args: [files('report_test.py'), lockstep_exe, files('../../../traces/cluster/seed-39-hanging-leader.trace.json'), planted_sim_exe],
  env: {'LOCKSTEP_BUG': 'again'})

test('ui_page', python, suite: 'long', timeout: 600, args: [files('ui_test.py'), lockstepd_exe])
