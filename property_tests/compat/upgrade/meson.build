# Each builds a released program first, so it takes minutes.
foreach name : ['upgrade', 'second_release']
  test(name, python, suite: 'long', timeout: 1800, is_parallel: false,
    args: [files(name + '_test.py'), meson.project_source_root(), lockstepd_exe])
endforeach
test('third_release', python, suite: 'long', timeout: 1800, is_parallel: false,
  args: [files('third_release_test.py'), meson.project_source_root(), lockstepd_exe, queued_exe, lockstep_exe, jobs_sim_exe])
foreach name, release : {'fourth_release': ['d22e892d', '15'], 'fifth_release_under_load': ['c1a1efbd', '19']}
  test(name, needs, suite: 'long', timeout: 3600, is_parallel: false,
    args: with_ordersd + [files('under_load_test.py'), meson.project_source_root(), lockstepd_exe, lockstep_exe, queued_exe, jobs_sim_exe, ordersd_exe] + release)
endforeach
