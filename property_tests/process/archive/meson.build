# The log archive, with real members. The simulator's scenario is `archive`.
archive_etcd_test = [files('etcd_test.py'), lockstepd_exe, lockstep_exe]
foreach part : ['Points', 'Operator', 'Damage']
  test('archive_' + part.to_lower(), python, args: archive_etcd_test + ['6', part + 'Test'], suite: 'process', timeout: 300)
endforeach
test('archive_accidents', python, args: [files('accidents_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
archive_service_test = [files('service_test.py'), faulty_exe, lockstep_exe]
test('archive_service', python, args: archive_service_test + ['6', '20000'], suite: 'process', timeout: 300)

test('archive_points_long', python, args: archive_etcd_test + ['200', 'PointsTest'], suite: 'long', timeout: 900)
test('archive_service_long', python, args: archive_service_test + ['200', '1000000'], suite: 'long', timeout: 900)
test('archive_namespace', python, args: [files('namespace_test.py'), lockstepd_exe, lockstep_exe], suite: 'long', timeout: 900)

foreach name, program : {'etcd': lockstep_exe, 'service': features_sim_exe}
  test('archive_sim_' + name, simulate, suite: 'sim', timeout: 300, args: [program, '6', '--scenario', 'archive'])
  test('archive_sim_' + name + '_long', program, suite: 'long', timeout: 1800, is_parallel: false,
    args: ['sim', '--scenario', 'archive', '--seeds', '7..300', '--jobs', '2', '--traces', meson.current_build_dir()])
endforeach
