test('released', python, suite: 'promise', timeout: 1800, priority: 1, depends: installed_targets, env: quick_packages,
  args: [files('released_test.py'), meson.project_build_root(), meson.project_version()])
