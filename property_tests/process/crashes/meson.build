# Handlers that really crash: on members, in the simulator and in the property test.
faulty_exe = executable('faulty', 'faulty.cc', proto_code.process('faulty.proto'), implicit_include_directories: false,
  link_args: '-Wl,--build-id',  # tests change the ID, and not every compiler adds one by itself
  dependencies: [daemon_dep, client_dep, simulation_dep, without_lines], override_options: 'optimization=0')
crashes_test = [files('crashes_test.py'), faulty_exe, lockstep_exe]
foreach part : ['Naming', 'Recovery', 'Slow', 'Operator']
  test('crashes_' + part.to_lower(), python, args: crashes_test + [part + 'Test'], suite: 'process', timeout: 300)
endforeach
kills_test = [files('kills_test.py'), faulty_exe, lockstep_exe]
test('crashes_kills', python, args: kills_test + ['6'], suite: 'process', timeout: 300)
test('crashes_kills_long', python, args: kills_test + ['100'], suite: 'long', timeout: 900)
test('crashes_libraries', python, args: [files('libraries_test.py'), faulty_exe, lockstep_exe], suite: 'process', timeout: 300)
test('crashes_work', python, args: [files('work_test.py'), faulty_exe, lockstep_exe], suite: 'process', timeout: 300)
test('crashes_nondeterminism', python, args: [files('nondeterminism_test.py'), faulty_exe, lockstep_exe], suite: 'process', timeout: 300)
test('crashes_nondeterminism_long', python, args: [files('nondeterminism_test.py'), faulty_exe, lockstep_exe], suite: 'long', timeout: 1800,
  env: ['NONDETERMINISM_TEST_SECONDS=600'])
test('service_proxies', python, suite: ['process', 'slow'], timeout: 300, args: [files('proxies_test.py'), faulty_exe, lockstep_exe,
  meson.project_source_root() / 'build/nginx/usr/sbin/nginx', meson.project_source_root() / 'build/haproxy/usr/sbin/haproxy'])

test('divergence_sim', simulate, suite: 'sim', timeout: 300, args: [features_sim_exe, '8', '--scenario', 'divergence'])
test('limits_sim', simulate, suite: 'sim', timeout: 300, args: [features_sim_exe, '8', '--scenario', 'limits'])
test('crashes_sim', simulate, suite: 'sim', timeout: 300, args: [features_sim_exe, '12', '--scenario', 'crashes'])
test('crashes_sim_long', features_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'crashes', '--seeds', '13..500', '--jobs', '2', '--traces', meson.current_build_dir()])
