# etcd's robustness suite against real clusters. It runs alone, because requests that time out make a history expensive to validate.
test('robustness', python, suite: 'long', timeout: 5400, is_parallel: false,
  args: [files('robustness_test.py'), lockstepd_exe, meson.current_build_dir()])
