# The release compiles this service too.
subdir('paymentsd')
test('before_switch', python, args: [files('before_switch_test.py'), paymentsd_exe, lockstep_exe], suite: 'process', timeout: 300)

# It builds the released programs first, so it takes minutes.
test('upgrade_under_load', needs, suite: 'long', timeout: 3600, is_parallel: false,
  args: with_ordersd + [files('under_load_test.py'), meson.project_source_root(), lockstepd_exe, lockstep_exe, queued_exe, jobs_sim_exe, ordersd_exe,
    paymentsd_exe])
