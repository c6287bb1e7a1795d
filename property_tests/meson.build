# Properties, contract tests of both worlds, suites and fuzzers.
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

subdir('digests')
subdir('embedded')

test('patches', python, args: [files('tidy/patches_test.py'), meson.project_source_root()], suite: 'tree')

test('tidy_samples', python, args: files('tidy/tidy_test.py'), suite: 'tree')
test('tidy_words', python, args: files('tidy/words_test.py'), suite: 'tree')
test('manual', python, args: [files('tidy/manual_test.py'), meson.project_source_root()], suite: 'tree')
test('tidy_citations', python, args: files('tidy/citations_test.py'), suite: 'tree')
# Where files are compiled one by one, also compiles every header alone, with the flags in this build directory.
tidy_build = get_option('unity') == 'off' ? [meson.project_build_root()] : []
test('tidy', python, args: [files('tidy/tidy.py'), meson.project_source_root()] + tidy_build, suite: 'tree', timeout: 900)

# Files that came after these checks keep them.
test('lint_samples', python, args: files('lint/lint_test.py'), suite: 'tree', timeout: 200)
test('lint', python, args: [files('lint/lint.py'), meson.project_source_root()], suite: 'tree', timeout: 200)
# Clang reads everything that they include, which takes a while.
test('clang_tidy_samples', python, args: files('lint/clang_tidy_test.py'), suite: 'clang_tidy', timeout: 200)
clang_tidy = [files('lint/lint.py'), '--clang-tidy', meson.project_build_root(), meson.project_source_root()]
test('clang_tidy', python, args: clang_tidy + ['--changed'], suite: 'clang_tidy', timeout: 1800, is_parallel: false)
test('clang_tidy_all', python, args: clang_tidy, suite: 'long', timeout: 1800, is_parallel: false)

# Aborts on clocks, chance, threads and files during a simulated run. Sanitizers stand in front of the same calls,
# so it is left out of their builds.
preload_lib = shared_library('lockstep_preload', 'preload/preload.cc', implicit_include_directories: false,
  dependencies: [threads_dep, cpp.find_library('dl', required: false)])
preload_subject = executable('preload_subject', 'preload/preload_subject.cc', implicit_include_directories: false,
  dependencies: [threads_dep, nghttp2_dep])
test('preload', python, args: [files('preload/preload_test.py'), preload_subject, preload_lib], suite: 'preload')

test('sim_preload', python, args: [files('preload/sim_preload_test.py'), lockstep_exe, preload_lib, '100'], suite: 'preload',
  timeout: 600)

test('bank_preload', python, args: [files('preload/sim_preload_test.py'), bank_sim_exe, preload_lib, '10'], suite: 'preload',
  timeout: 600)

# The contract of io/*.h, once for each world.
subdir('worlds')
subdir('properties/node')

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

# What released versions wrote, and what today's code makes of it.
subdir('formats')

# The same requests to ours and to etcd.
subdir('differential')

# Members of different versions, in one cluster.
subdir('upgrade')

# The judge of recorded histories, held against a slower one.
subdir('serializability')

# Arbitrary bytes for whatever reads bytes that are not ours.
subdir('fuzz')

# The flight recorder of real members.
subdir('flight')
subdir('service')
subdir('evolution')
subdir('json')
subdir('crashes')
subdir('archive')
subdir('campaign')

# The programs and the data of the releases keep working.
subdir('released')

# The page of a report in a headless browser, which ./test --nightly installs. A good build has no broken promise to show: a service
# that executes retries again brings one.
test('report_page', python, suite: 'long', timeout: 600,
  args: [files('browser/report_test.py'), lockstep_exe, files('../traces/cluster/seed-39-hanging-leader.trace.json'), planted_sim_exe],
  env: {'LOCKSTEP_BUG': 'again'})

test('ui_page', python, suite: 'long', timeout: 600, args: [files('browser/ui_test.py'), lockstepd_exe])

# Real processes on free ports of the loopback: an operator's errors, unmodified clients, and `kill -9`.
test('daemon', python, args: [files('interop/daemon_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('settings', python, args: [files('interop/settings_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('settings_etcd', python, args: [files('interop/settings_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('insight', python, args: [files('interop/insight_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('clients', python, args: [files('interop/clients_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('watch_clients', python, args: [files('interop/watch_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('lease_clients', python, args: [files('interop/lease_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('lock_clients', python, args: [files('interop/lock_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('mirror', python, args: [files('interop/mirror_test.py'), lockstepd_exe] + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 300)
test('tls_clients', python, args: [files('interop/tls_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
foreach name : ['certificate', 'peer_names']
  script = [files('interop' / name + '_test.py'), lockstepd_exe]
  test(name, python, args: script, suite: 'process', timeout: 300)
  test(name + '_etcd', python, args: script + [etcd_3_7], suite: 'long', timeout: 900)
endforeach
test('auth_clients', python, args: [files('interop/auth_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('alarm', python, args: [files('interop/alarm_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('room', python, args: [files('interop/room_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
# The same with today's etcdctl, which asks more and says other things.
etcdctl_3_7 = environment({'LOCKSTEP_NEW_ETCDCTL': '1'})
etcdctl_3_7.prepend('PATH', etcd_3_7_tools)
foreach name : ['alarm', 'auth', 'clients', 'watch', 'lease', 'lock', 'mirror', 'room', 'tls']
  script = [files('interop' / name + '_test.py'), lockstepd_exe] + (name == 'mirror' ? [etcd_3_7] : [])
  test(name + '_etcdctl_3_7', needs, args: with_etcd_3_7 + script, suite: 'long', timeout: 300, env: etcdctl_3_7)
endforeach
test('checks_etcdctl_3_7', needs, args: with_etcd_3_7 + [files('interop/checks_test.py'), lockstepd_exe, etcd_3_7_tools / 'etcdctl'], suite: 'long', timeout: 300)
test('repair', python, args: [files('interop/repair_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 600)
# Backups, as etcd's own tools see them.
test('backup', needs, suite: 'long', timeout: 600,
  args: with_etcd_3_7 + [files('interop/backup_test.py'), lockstepd_exe, lockstep_exe, etcd_3_7_tools])
# What is wrong with a cluster: ten incidents of ours, and of etcd's.
doctor_test = [files('interop/doctor_test.py'), lockstep_exe]
test('doctor_few', python, suite: 'process', timeout: 300, args: doctor_test + [lockstepd_exe, 'few'])
test('doctor_incidents', python, suite: 'long', timeout: 600, args: doctor_test + [lockstepd_exe])
test('doctor_incidents_etcd', needs, suite: 'long', timeout: 600, args: with_etcd_3_7 + doctor_test + [etcd_3_7])
# `lockstep status`, `member` and `alarm` at each kind of cluster.
admin_test = [files('interop/admin_test.py'), lockstep_exe]
test('admin_lockstepd', python, suite: 'process', timeout: 300, args: admin_test + [lockstepd_exe])
test('admin_service', python, suite: 'process', timeout: 300, args: admin_test + [bankd_exe])
test('admin_tokens', needs, suite: 'process', timeout: 300, args: with_ordersd + admin_test + [ordersd_exe, 'Rights.test_bearer_tokens'])
test('admin_etcd', needs, suite: 'long', timeout: 600, args: with_etcd_3_7 + admin_test + [etcd_3_7])
# For apps/examples/bench/ledger.py.
shared_library('slow_clock', 'bench/slow_clock.cc')
bench_users_test = [files('interop/bench_users_test.py'), lockstep_exe]
test('bench_users', python, suite: 'process', timeout: 300, args: bench_users_test + [lockstepd_exe])
test('bench_users_etcd', needs, suite: 'long', timeout: 300,
  args: with_etcd_3_7 + bench_users_test + [etcd_3_7, etcd_3_7_tools / 'etcdctl'])
# Client libraries of etcd, which these tests download from their registries.
foreach name : ['npm', 'rust', 'python']
  interop_test = [files('interop' / name / 'run.py'), lockstepd_exe, meson.current_build_dir() / name]
  test('interop_' + name, python, args: interop_test, suite: 'long', timeout: 1500)
  run_target('interop-' + name, command: [python, interop_test])
endforeach
test('gateway', python, args: [files('interop/gateway_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
# New members that discover each other, and clients behind proxies.
test('discovery', python, args: [files('interop/discovery_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('dns', python, args: [files('interop/dns_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
proxies_test = [files('interop/proxies_test.py'), lockstepd_exe, files('../docs/operating/clustering.md')]
test('proxies', python, args: proxies_test + [etcd_3_7], suite: 'long', timeout: 300)
test('discovery_etcd', needs, args: with_etcd_3_7 + [files('interop/discovery_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('dns_etcd', needs, args: with_etcd_3_7 + [files('interop/dns_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('gateway_etcd', needs, args: with_etcd_3_7 + [files('interop/gateway_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
# All flags and paths of either.
test('surface', needs, args: with_etcd_3_7 + [files('interop/surface_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
# Patroni's own module for etcd, without its PostgreSQL.
test('patroni', python, args: [files('interop/patroni_test.py'), lockstepd_exe], suite: 'long', timeout: 300)
# Debian's Prometheus, which ./test --nightly unpacks: what dashboards and alerts ask for.
test('prometheus', needs, args: with_prometheus + [files('interop/prometheus_test.py'), lockstepd_exe, prometheus], suite: 'long', timeout: 300)
test('alerts', needs, args: with_prometheus + [files('../apps/packages/monitoring_test.py'), lockstepd_exe, prometheus], suite: 'long', timeout: 300)
test('doors', python, args: [files('interop/doors_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('doors_etcd', needs, args: with_etcd_3_7 + [files('interop/doors_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
# Names, types, labels and bounds of all metrics; in the long one etcd is asked whether what is remembered of its own is true.
test('metrics', python, args: [files('interop/metrics_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('metrics_etcd_3_7', needs, args: with_etcd_3_7 + [files('interop/metrics_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('metric_values', python, suite: 'long', timeout: 900,
  args: [files('interop/metric_values_test.py'), lockstepd_exe, etcd_3_7])
test('log_lines', python, args: [files('interop/log_lines_test.py'), lockstepd_exe], suite: 'process', timeout: 120)
test('pages', python, args: [files('interop/pages_test.py'), lockstepd_exe] + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 300)
directories_test = [files('interop/directories_test.py'), lockstepd_exe, lockstep_exe, files('../docs/etcd/vectors/small.snapshot.db')]
test('directories', python, suite: 'process', timeout: 300,
  args: directories_test + (etcd.found() ? [etcd.full_path()] : []))
test('directories_etcd_3_7', needs, suite: 'long', timeout: 300, args: with_etcd_3_7 + directories_test + [etcd_3_7])
test('snapshot_tool', python, args: [files('interop/snapshot_tool_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
test('lineage', python, args: [files('interop/lineage_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
restore_test = [files('interop/restore_test.py'), lockstep_exe, lockstepd_exe, files('../docs/etcd/vectors/hashes.json')]
test('restore', python, args: restore_test + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 600)
test('restore_etcd_3_7', needs, args: with_etcd_3_7 + restore_test + [etcd_3_7], suite: 'long', timeout: 600)
# lockstepd on etcd's data directories.
import_test = [files('interop/import_test.py'), lockstepd_exe, lockstep_exe]
swap_test = [files('interop/swap_test.py'), lockstepd_exe, lockstep_exe]
test('import_etcd', needs, args: with_etcd_3_4 + import_test + [etcd_3_4], suite: 'process', timeout: 600)
test('import_etcd_3_7', needs, args: with_etcd_3_7 + import_test + [etcd_3_7], suite: 'long', timeout: 600)
test('swaps_etcd', needs, args: with_etcd_3_4 + swap_test + [etcd_3_4, '15'], suite: 'long', timeout: 1200)
test('swaps_etcd_3_7', needs, args: with_etcd_3_7 + swap_test + [etcd_3_7, '15'], suite: 'long', timeout: 1200)
standby_test = [files('interop/standby_test.py'), lockstepd_exe, lockstep_exe]
test('standby', python, args: standby_test + [lockstepd_exe], suite: 'process', timeout: 600)
test('standby_etcd_3_7', needs, args: with_etcd_3_7 + standby_test + [etcd_3_7], suite: 'long', timeout: 600)
test('kubernetes', needs, suite: 'long', timeout: 900,
  args: with_etcd_3_7 + [files('interop/kubernetes_test.py'), lockstepd_exe, lockstep_exe, etcd_3_7])
test('hashkv', python, args: [files('interop/hashkv_test.py'), lockstepd_exe] + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 300)
test('drive_servers', python, suite: 'process', timeout: 600,
  args: [files('interop/drive_test.py'), lockstep_exe, lockstepd_exe] + (etcd.found() ? [etcd.full_path()] : []))
# A short one for every day; in the long one the oracle must be content with etcd too, or it is worth nothing.
test('restart', python, suite: ['process', 'slow'], timeout: 200, args: [files('interop/restart_test.py'), lockstep_exe, lockstepd_exe])
# The same story for etcd, or it would not be etcd's.
test('member_changes', python, suite: 'process', timeout: 300, args: [files('interop/member_changes_test.py'), lockstepd_exe])
# To five members and back, under load.
membership_test = [files('interop/membership_test.py'), lockstep_exe]
test('membership_under_load', python, suite: ['process', 'slow'], timeout: 300, args: membership_test + [lockstepd_exe])
test('member_changes_etcd', needs, suite: ['process', 'slow'], timeout: 300, args: with_etcd_3_4 + [files('interop/member_changes_test.py'), etcd_3_4])
test('membership_under_load_etcd', needs, suite: 'long', timeout: 600, args: with_etcd_3_4 + membership_test + [etcd_3_4, '60'])
cluster_test = [files('interop/cluster_test.py'), lockstep_exe]
test('cluster_faults', python, suite: 'process', timeout: 400, args: cluster_test + [lockstepd_exe, '20', '1'])
test('cluster_faults_long', python, suite: 'long', timeout: 1200, args: cluster_test + [lockstepd_exe, '120', '2'])
test('cluster_faults_etcd', needs, suite: 'long', timeout: 900, args: with_etcd_3_4 + cluster_test + [etcd_3_4, '60', '3'])
# Descriptors, room on a disk and threads run out, and come back.
test('one_way', python, args: [files('interop/one_way_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('shortages', python, args: [files('interop/shortage_test.py'), lockstepd_exe], suite: 'process', timeout: 600)
test('shortages_100', python, args: [files('interop/shortage_test.py'), lockstepd_exe, '100'], suite: 'long', timeout: 1200)
test('replay_directory', python, args: [files('interop/replay_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
test('kill', python, args: [files('interop/kill_test.py'), lockstepd_exe, '5'], suite: 'process', timeout: 300)
test('kill_100', python, args: [files('interop/kill_test.py'), lockstepd_exe, '100'], suite: 'long', timeout: 1200)
test('bank_processes', python, args: [files('interop/bank_test.py'), bankd_exe, bank_exe, '5'], suite: 'process', timeout: 300)
test('bank_processes_60', python, args: [files('interop/bank_test.py'), bankd_exe, bank_exe, '60'], suite: 'long', timeout: 1200)

# Checks that do not rest on the simulator.
subdir('robustness')
subdir('power_cuts')
subdir('kubelet')
