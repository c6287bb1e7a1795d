# Services whose migrations are made of hooks and tasks, and one with each kind of declared migration.
profilesd_exe = executable('profilesd', 'profilesd.cc', dependencies: [features_dep, daemon_dep, without_lines])
profiles_sim_exe = executable('profiles_sim', 'profiles_sim.cc', dependencies: [features_dep, simulation_dep, without_lines],
  override_options: light_optimization)
profiles_life = [profiles_sim_exe, '8', '--scenario', 'life']
test('profiles_life', simulate, args: profiles_life, suite: 'sim', timeout: 300)
test('last_profiles_life', simulate, args: profiles_life, env: ['PROFILES_LAST=1'], suite: ['sim', 'slow'], timeout: 300)
test('stock_life', simulate, args: profiles_life, env: ['STOCK=1'], suite: 'sim', timeout: 300)
test('totals_life', simulate, args: profiles_life, env: ['TOTALS=1'], suite: ['sim', 'slow'], timeout: 300)

test('five_releases', python, args: [files('five_releases_test.py'), profilesd_exe, lockstep_exe, profiles_sim_exe], suite: 'process', timeout: 300)
test('finalize', python, args: [files('finalize_test.py'), profilesd_exe, lockstep_exe], suite: 'process', timeout: 300)
test('migrations', python, args: [files('migrations_test.py'), peopled_exe, lockstep_exe], suite: 'process', timeout: 300)
test('edit', python, args: [files('edit_test.py'), profilesd_exe, lockstep_exe, kindsd_exe, catalog_new_exe], suite: 'process', timeout: 300)
