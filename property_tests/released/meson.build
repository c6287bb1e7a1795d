# The programs and the data of the releases (README.md).
test('released_data', python, suite: 'process', timeout: 300,
  args: [files('data_test.py'), meson.project_source_root() / 'traces/released', lockstepd_exe, lockstep_exe, queued_exe, ordersd_exe])

foreach name, compiler : {'gcc': 'g++', 'clang': 'clang++'}
  test('released_' + name, python, suite: 'promise', timeout: 1800, priority: 1, depends: installed_targets, env: quick_packages,
    args: [files('released_test.py'), meson.project_build_root(), meson.project_version(), compiler])
endforeach

# The released client against today's members.
test('released_python', python, suite: 'promise', timeout: 300, env: {'PYTHONPATH': meson.current_source_dir() / 'd22e892d/apps/python'},
  args: [files('../service/python_client_test.py'), featuresd_exe, ordersd_exe])
