# The simulator of etcd without the rest of the tool. ./test runs it, because that saves several units.
digests_sim_exe = executable('digests_sim', 'main.cc', implicit_include_directories: false,
  dependencies: [sim_etcd_dep, runs_dep, without_lines])
test('small_etcd_sim', simulate, suite: 'sim', timeout: 300, args: [digests_sim_exe, '16', '--scenario', 'cluster'])

# This build's simulator against the tool of the GCC build. The last argument is the number of seeds.
digests = [files('digests_test.py'), meson.project_source_root() / 'build/apps/lockstep/lockstep', digests_sim_exe]
test('digests', python, args: digests + ['20'], suite: 'compilers', timeout: 900)
test('digests_long', python, args: digests + ['100'], suite: 'compilers', timeout: 900, is_parallel: false)
