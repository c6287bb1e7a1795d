# The same requests to lockstepd and to etcd.
subdir('differential')
# JSON against Python's protobuf.
subdir('json')
# Checks that do not rest on the simulator.
subdir('robustness')
subdir('kubelet')

# Client libraries of etcd, which these tests download from their registries.
foreach name : ['npm', 'rust', 'python']
  interop_test = [files(name / 'run.py'), lockstepd_exe, meson.current_build_dir() / name]
  test('interop_' + name, python, args: interop_test, suite: 'long', timeout: 1500)
  run_target('interop-' + name, command: [python, interop_test])
endforeach
# All flags and paths of either.
test('surface', needs, args: with_etcd_3_7 + [files('surface_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
# Patroni's own module for etcd, without its PostgreSQL.
test('patroni', python, args: [files('patroni_test.py'), lockstepd_exe], suite: 'long', timeout: 300)
# Debian's Prometheus, which ./test --nightly unpacks: what dashboards and alerts ask for.
test('prometheus', needs, args: with_prometheus + [files('prometheus_test.py'), lockstepd_exe, prometheus], suite: 'long', timeout: 300)
test('alerts', needs, args: with_prometheus + [files('../../apps/packages/monitoring_test.py'), lockstepd_exe, prometheus], suite: 'long', timeout: 300)
test('kubernetes', needs, suite: 'long', timeout: 900,
  args: with_etcd_3_7 + [files('kubernetes_test.py'), lockstepd_exe, lockstep_exe, etcd_3_7])
