# Power cuts under ext4, XFS and btrfs (README.md). Without etcd, only the imports are skipped.
test('power_cuts', needs, suite: 'long', timeout: 3600, is_parallel: false,
  args: with_ordersd + [files('power_cuts_test.py'), lockstepd_exe, lockstep_exe, ordersd_exe, etcd_3_4, '--evidence', meson.current_build_dir()])
