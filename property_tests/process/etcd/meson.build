# Real processes on free ports of the loopback: an operator's errors, unmodified clients, and `kill -9`.
test('daemon', python, args: [files('daemon_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('settings', python, args: [files('settings_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('settings_etcd', python, args: [files('settings_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('insight', python, args: [files('insight_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('clients', python, args: [files('clients_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('watch_clients', python, args: [files('watch_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('lease_clients', python, args: [files('lease_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('lock_clients', python, args: [files('lock_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('mirror', python, args: [files('mirror_test.py'), lockstepd_exe] + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 300)
test('tls_clients', python, args: [files('tls_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
foreach name : ['certificate', 'peer_names']
  script = [files(name + '_test.py'), lockstepd_exe]
  test(name, python, args: script, suite: 'process', timeout: 300)
  test(name + '_etcd', python, args: script + [etcd_3_7], suite: 'long', timeout: 900)
endforeach
test('auth_clients', python, args: [files('auth_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('alarm', python, args: [files('alarm_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('room', python, args: [files('room_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
# The same with today's etcdctl, which asks more and says other things.
etcdctl_3_7 = environment({'LOCKSTEP_NEW_ETCDCTL': '1'})
etcdctl_3_7.prepend('PATH', etcd_3_7_tools)
foreach name : ['alarm', 'auth', 'clients', 'watch', 'lease', 'lock', 'mirror', 'room', 'tls']
  script = [files(name + '_test.py'), lockstepd_exe] + (name == 'mirror' ? [etcd_3_7] : [])
  test(name + '_etcdctl_3_7', needs, args: with_etcd_3_7 + script, suite: 'long', timeout: 300, env: etcdctl_3_7)
endforeach
test('checks_etcdctl_3_7', needs, args: with_etcd_3_7 + [files('checks_test.py'), lockstepd_exe, etcd_3_7_tools / 'etcdctl'], suite: 'long', timeout: 300)
test('repair', python, args: [files('repair_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 600)
# Backups, as etcd's own tools see them.
test('backup', needs, suite: 'long', timeout: 600,
  args: with_etcd_3_7 + [files('backup_test.py'), lockstepd_exe, lockstep_exe, etcd_3_7_tools])
# What is wrong with a cluster: ten incidents of ours, and of etcd's.
doctor_test = [files('doctor_test.py'), lockstep_exe]
test('doctor_few', python, suite: 'process', timeout: 300, args: doctor_test + [lockstepd_exe, 'few'])
test('doctor_incidents', python, suite: 'long', timeout: 600, args: doctor_test + [lockstepd_exe])
test('doctor_incidents_etcd', needs, suite: 'long', timeout: 600, args: with_etcd_3_7 + doctor_test + [etcd_3_7])
# `lockstep status`, `member` and `alarm` at each kind of cluster.
admin_test = [files('admin_test.py'), lockstep_exe]
test('admin_lockstepd', python, suite: 'process', timeout: 300, args: admin_test + [lockstepd_exe])
test('admin_service', python, suite: 'process', timeout: 300, args: admin_test + [queued_exe])
test('admin_tokens', needs, suite: 'process', timeout: 300, args: with_ordersd + admin_test + [ordersd_exe, 'Rights.test_bearer_tokens'])
test('admin_etcd', needs, suite: 'long', timeout: 600, args: with_etcd_3_7 + admin_test + [etcd_3_7])
bench_users_test = [files('bench_users_test.py'), lockstep_exe]
test('bench_users', python, suite: 'process', timeout: 300, args: bench_users_test + [lockstepd_exe])
test('bench_users_etcd', needs, suite: 'long', timeout: 300,
  args: with_etcd_3_7 + bench_users_test + [etcd_3_7, etcd_3_7_tools / 'etcdctl'])
test('gateway', python, args: [files('gateway_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
# New members that discover each other, and clients behind proxies.
test('discovery', python, args: [files('discovery_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('dns', python, args: [files('dns_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
proxies_test = [files('proxies_test.py'), lockstepd_exe, files('../../../docs/operating/clustering.md')]
test('proxies', python, args: proxies_test + [etcd_3_7], suite: 'long', timeout: 300)
test('discovery_etcd', needs, args: with_etcd_3_7 + [files('discovery_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('dns_etcd', needs, args: with_etcd_3_7 + [files('dns_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('gateway_etcd', needs, args: with_etcd_3_7 + [files('gateway_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('listeners', python, args: [files('listeners_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('listeners_etcd', needs, args: with_etcd_3_7 + [files('listeners_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
# Names, types, labels and bounds of all metrics; in the long one etcd is asked whether what is remembered of its own is true.
test('metrics', python, args: [files('metrics_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('metrics_etcd_3_7', needs, args: with_etcd_3_7 + [files('metrics_test.py'), lockstepd_exe, etcd_3_7], suite: 'long', timeout: 300)
test('metric_values', python, suite: 'long', timeout: 900,
  args: [files('metric_values_test.py'), lockstepd_exe, etcd_3_7])
test('log_lines', python, args: [files('log_lines_test.py'), lockstepd_exe], suite: 'process', timeout: 120)
test('pages', python, args: [files('pages_test.py'), lockstepd_exe] + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 300)
directories_test = [files('directories_test.py'), lockstepd_exe, lockstep_exe, files('../../../docs/etcd/vectors/small.snapshot.db')]
test('directories', python, suite: 'process', timeout: 300,
  args: directories_test + (etcd.found() ? [etcd.full_path()] : []))
test('directories_etcd_3_7', needs, suite: 'long', timeout: 300, args: with_etcd_3_7 + directories_test + [etcd_3_7])
test('snapshot_tool', python, args: [files('snapshot_tool_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
test('lineage', python, args: [files('lineage_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
restore_test = [files('restore_test.py'), lockstep_exe, lockstepd_exe, files('../../../docs/etcd/vectors/hashes.json')]
test('restore', python, args: restore_test + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 600)
test('restore_etcd_3_7', needs, args: with_etcd_3_7 + restore_test + [etcd_3_7], suite: 'long', timeout: 600)
# lockstepd on etcd's data directories.
import_test = [files('import_test.py'), lockstepd_exe, lockstep_exe]
swap_test = [files('swap_test.py'), lockstepd_exe, lockstep_exe]
test('import_etcd', needs, args: with_etcd_3_4 + import_test + [etcd_3_4], suite: 'process', timeout: 600)
test('import_etcd_3_7', needs, args: with_etcd_3_7 + import_test + [etcd_3_7], suite: 'long', timeout: 600)
test('swaps_etcd', needs, args: with_etcd_3_4 + swap_test + [etcd_3_4, '15'], suite: 'long', timeout: 1200)
test('swaps_etcd_3_7', needs, args: with_etcd_3_7 + swap_test + [etcd_3_7, '15'], suite: 'long', timeout: 1200)
standby_test = [files('standby_test.py'), lockstepd_exe, lockstep_exe]
test('standby', python, args: standby_test + [lockstepd_exe], suite: 'process', timeout: 600)
test('standby_etcd_3_7', needs, args: with_etcd_3_7 + standby_test + [etcd_3_7], suite: 'long', timeout: 600)
test('hashkv', python, args: [files('hashkv_test.py'), lockstepd_exe] + (has_etcd_3_4 ? [etcd.full_path()] : []), suite: 'process', timeout: 300)
test('drive_servers', python, suite: 'process', timeout: 600,
  args: [files('drive_test.py'), lockstep_exe, lockstepd_exe] + (etcd.found() ? [etcd.full_path()] : []))
# A short one for every day; in the long one the oracle must be content with etcd too, or it is worth nothing.
test('restart', python, suite: ['process', 'slow'], timeout: 200, args: [files('restart_test.py'), lockstep_exe, lockstepd_exe])
# The same story for etcd, or it would not be etcd's.
test('member_changes', python, suite: 'process', timeout: 300, args: [files('member_changes_test.py'), lockstepd_exe])
# To five members and back, under load.
membership_test = [files('membership_test.py'), lockstep_exe]
test('membership_under_load', python, suite: ['process', 'slow'], timeout: 300, args: membership_test + [lockstepd_exe])
test('member_changes_etcd', needs, suite: ['process', 'slow'], timeout: 300, args: with_etcd_3_4 + [files('member_changes_test.py'), etcd_3_4])
test('membership_under_load_etcd', needs, suite: 'long', timeout: 600, args: with_etcd_3_4 + membership_test + [etcd_3_4, '60'])
cluster_test = [files('cluster_test.py'), lockstep_exe]
test('cluster_faults', python, suite: 'process', timeout: 400, args: cluster_test + [lockstepd_exe, '20', '1'])
test('cluster_faults_long', python, suite: 'long', timeout: 1200, args: cluster_test + [lockstepd_exe, '120', '2'])
test('cluster_faults_etcd', needs, suite: 'long', timeout: 900, args: with_etcd_3_4 + cluster_test + [etcd_3_4, '60', '3'])
# Descriptors, room on a disk and threads run out, and come back.
test('one_way', python, args: [files('one_way_test.py'), lockstepd_exe], suite: 'process', timeout: 300)
test('shortages', python, args: [files('shortage_test.py'), lockstepd_exe], suite: 'process', timeout: 600)
test('shortages_100', python, args: [files('shortage_test.py'), lockstepd_exe, '100'], suite: 'long', timeout: 1200)
test('replay_directory', python, args: [files('replay_test.py'), lockstepd_exe, lockstep_exe], suite: 'process', timeout: 300)
test('kill', python, args: [files('kill_test.py'), lockstepd_exe, '5'], suite: 'process', timeout: 300)
test('kill_100', python, args: [files('kill_test.py'), lockstepd_exe, '100'], suite: 'long', timeout: 1200)
