# The tests that span libraries. README.md describes the folders.
#
# A test's suite decides when it runs (.ci/stages.py):
#
#   ./test --full     unit tests, which have no suite; `tree`, which reads the sources; `corpus`, `sim`, `process` and `preload`
#   ./test --all      also those with the second suite `slow`; `promise` (released programs, packages) and `clang_tidy`
#   ./test --nightly  `long`
#
# ./test runs a few tests that it names. `compilers` and `fuzz` run only in builds with other compilers.

foreach name : ['absent', 'build_size', 'changes', 'packages', 'process', 'runner', 'tally']
  test('ci_' + name, python, args: files('../.ci' / name + '_test.py'), suite: 'tree', timeout: 60)
endforeach
test('ci_stages', python, args: [files('../.ci/stages_test.py'), meson.project_build_root()], suite: 'tree')

# The programs that tests compare with. A test that needs one is always registered, and runs through needs.sh, so that it counts as skipped
# where the program is missing. ./test --full unpacks Debian's etcd 3.4; --nightly also builds etcd 3.7, and unpacks Prometheus.
etcd = find_program(meson.project_source_root() / 'build/etcd/usr/bin/etcd', 'etcd', required: false)
has_etcd_3_4 = etcd.found() and run_command(etcd, '--version', check: false).stdout().startswith('etcd Version: 3.4.')
etcd_3_4 = has_etcd_3_4 ? etcd.full_path() : 'etcd-3.4'  # no such file; Debian 13 has 3.5
etcd_3_7_tools = meson.project_source_root() / 'build/etcd-3.7'
etcd_3_7 = etcd_3_7_tools / 'etcd'
prometheus = meson.project_source_root() / 'build/prometheus/usr/bin/prometheus'
with_etcd_3_4 = [etcd_3_4, python.full_path()]
with_etcd_3_7 = [etcd_3_7, python.full_path()]
with_prometheus = [prometheus, python.full_path()]

subdir('lint')
subdir('properties')
subdir('fuzz')
subdir('process')
subdir('external')
subdir('compat')
subdir('bench/service')
