# The programs and the data of the releases (README.md).
test('released_data', python, suite: 'process', timeout: 300,
  args: [files('data_test.py'), meson.project_source_root() / 'traces/released', lockstepd_exe, lockstep_exe, queued_exe, counterd_exe, ordersd_exe])

# CI runs the short form of the earlier services, with GCC. The full form runs nightly, with Clang.
released_test = [files('released_test.py'), meson.project_build_root(), meson.project_version()]
test('released_gcc', python, suite: 'promise', timeout: 1800, priority: 1, depends: installed_targets, env: quick_packages + {'SHORT_TESTS': '1'},
  args: released_test + ['g++'])
test('released_clang', python, suite: 'promise', timeout: 1800, priority: 1, depends: installed_targets, env: quick_packages,
  args: released_test + [users_clang, 'NewestRelease'])
test('released_clang_earlier', python, suite: 'long', timeout: 1800, depends: installed_targets, env: quick_packages,
  args: released_test + [users_clang, 'LowLevel', 'EarlierServices'])

# The released clients against today's members.
foreach name, release : {'released_python': 'd22e892d', 'released_python_c1a1efbd': 'c1a1efbd'}
  test(name, needs, suite: 'promise', timeout: 300, env: {'PYTHONPATH': meson.current_source_dir() / release / 'apps/python'},
    args: with_ordersd + [files('../../process/service/python_client_test.py'), featuresd_exe, ordersd_exe])
endforeach
