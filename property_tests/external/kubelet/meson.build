# A real kubelet in an emulated machine (README.md). The test keeps its downloads in this folder of the build directory.
test('kubelet', needs, suite: 'long', timeout: 3600, is_parallel: false, depends: [lockstepd_exe, lockstep_exe],
  args: with_etcd_3_7 + [files('kubelet_test.py'), meson.project_build_root(), faulty_exe, profilesd_exe, etcd_3_7_tools])
