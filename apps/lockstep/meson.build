# The parts of `lockstep bench`.
bench_deps = [progress_dep, rpc_dep, api_dep, tls_dep, io_real_dep, io_dep, base_dep, json_dep]
bench_lib = static_library('lockstep_bench', 'bench_figures.cc', 'bench_lease.cc', 'bench_lease_ledger.cc', 'bench_lease_report.cc',
  'bench_load.cc', 'bench_login.cc', 'bench_options.cc', 'bench_process.cc', 'bench_report.cc', 'bench_run.cc', 'bench_session.cc', 'bench_target.cc',
  'bench_watch.cc', 'bench_watch_ledger.cc', 'bench_watch_report.cc', 'histogram.cc', 'precise_timer.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: bench_deps)
bench_dep = declare_dependency(link_with: bench_lib, include_directories: root_inc, dependencies: bench_deps)

test('bench', executable('bench_test', 'bench_lease_ledger_test.cc', 'bench_lease_report_test.cc', 'bench_lease_test.cc', 'bench_load_test.cc', 'bench_login_test.cc',
  'bench_options_test.cc', 'bench_report_test.cc', 'bench_run_test.cc', 'bench_watch_ledger_test.cc', 'bench_watch_report_test.cc', 'bench_watch_test.cc',
  'histogram_test.cc', implicit_include_directories: false, dependencies: [bench_dep, test_dep]))

# The parts of `lockstep snapshot`.
snapshot_deps = [bench_dep, etcd_dep, flags_dep, json_dep]
snapshot_lib = static_library('lockstep_snapshot', 'flags.cc', 'part_file.cc', 'snapshot_command.cc', 'snapshot_fetch.cc', 'snapshot_save.cc',
  'advertised_check.cc', 'backup_source.cc', 'client_flags.cc', 'new_data_directory.cc', 'restore_options.cc', 'snapshot_hashkv.cc', 'snapshot_restore.cc',
  'snapshot_status.cc', 'value_output.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: snapshot_deps)
snapshot_dep = declare_dependency(link_with: snapshot_lib, include_directories: root_inc, dependencies: snapshot_deps)

test('snapshot', executable('snapshot_test', 'client_flags_test.cc', 'flags_test.cc', 'part_file_test.cc', 'snapshot_fetch_test.cc',
  'value_output_test.cc', implicit_include_directories: false,
  dependencies: [snapshot_dep, test_dep]))

subdir('doctor')
subdir('replay')
subdir('flight')

# The parts of `lockstep drive` and `lockstep check`.
drive_deps = [bench_dep, sim_etcd_dep]
drive_lib = static_library('lockstep_drive', 'drive_client.cc', 'drive_log.cc', 'drive_reads.cc', 'drive_recorder.cc', 'drive_report.cc',
  'history_file.cc', include_directories: root_inc, implicit_include_directories: false, dependencies: drive_deps,
  override_options: light_optimization)
drive_dep = declare_dependency(link_with: drive_lib, include_directories: root_inc, dependencies: drive_deps)

test('drive', executable('drive_test', 'drive_recorder_test.cc', implicit_include_directories: false, dependencies: [drive_dep, test_dep]))

# The tool; its exit codes are in `lockstep --help`.
lockstep_exe = executable('lockstep', 'arguments.cc', 'bench_command.cc', 'bugs_command.cc', 'check_command.cc', 'drive_command.cc', 'main.cc',
  'fault_table.cc', 'faults_command.cc', 'mutants.cc', 'mutate_command.cc', 'mutations.cc', 'planted_bugs.cc', 'scoreboard.cc', 'source_copy.cc',
  cpp_args: ['-DLOCKSTEP_BUILD="' + build_text + '"'], implicit_include_directories: false,
  dependencies: [runs_dep, drive_dep, snapshot_dep, doctor_dep, replay_dep, player_dep, json_dep, cxxopts_dep],
  override_options: light_optimization, install: true)

test('scoreboard', executable('scoreboard_test', 'scoreboard.cc', 'scoreboard_test.cc', implicit_include_directories: false,
  include_directories: root_inc, dependencies: [json_dep, test_dep]))

test('mutants', executable('mutants_test', 'mutants.cc', 'mutants_test.cc', 'mutations.cc', 'mutations_test.cc', 'planted_bugs.cc',
  implicit_include_directories: false, include_directories: root_inc, dependencies: [base_dep, json_dep, test_dep]))

# The fault catalogue: kinds, words and patches are those of the table in the document.
test('fault_table', executable('fault_table_test', 'fault_table.cc', 'fault_table_test.cc', 'planted_bugs.cc', implicit_include_directories: false,
  include_directories: root_inc, dependencies: [sim_dep, json_dep, test_dep]))
test('fault table of the document', lockstep_exe, args: ['faults', '--source', meson.project_source_root()])

# The simulator at work. Each seed runs twice, and both runs must have one digest.
test('single', lockstep_exe, suite: 'sim', timeout: 600, is_parallel: false,
  args: ['sim', '--seeds', '1..60', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('single_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '1001..2000', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('guided', find_program('python3'), suite: 'sim', timeout: 600, is_parallel: false, args: [files('guided_test.py'), lockstep_exe])
test('rot', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'rot', '--seeds', '1..300', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('checks', lockstep_exe, suite: 'sim', timeout: 600, is_parallel: false,
  args: ['sim', '--scenario', 'checks', '--seeds', '1..20', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('checks_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'checks', '--seeds', '1001..1300', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('cluster', lockstep_exe, suite: 'sim', timeout: 600, is_parallel: false,
  args: ['sim', '--scenario', 'cluster', '--seeds', '1..60', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('cluster_long', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['sim', '--scenario', 'cluster', '--seeds', '1001..1400', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('membership', lockstep_exe, suite: 'sim', timeout: 600, is_parallel: false,
  args: ['sim', '--scenario', 'membership', '--seeds', '1..20', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('membership_long', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['sim', '--scenario', 'membership', '--seeds', '401..640', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('sim_discovery', lockstep_exe, suite: 'sim', timeout: 600, is_parallel: false,
  args: ['sim', '--scenario', 'discovery', '--seeds', '1..8', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('sim_discovery_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'discovery', '--seeds', '1001..1040', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('compare', lockstep_exe, suite: 'long', timeout: 1800,
  args: ['compare', '--seeds', '1..200'])

# Failures that were repaired: traces/README.md.
foreach trace : ['single/seed-25-newest-range-called-compacted', 'single/seed-91-no-space-for-a-spare-segment',
    'single/seed-26-entries-moved-by-a-start-that-ended', 'single/seed-647-message-lost-before-a-reset', 'single/seed-1897-rename-in-progress-at-kill',
    'single/seed-2681-turn-on-a-slow-disk', 'single/seed-143530-inner-page-missed-a-write', 'cluster/seed-39-hanging-leader',
    'single/seed-152485-rot-behind-a-rename',
    'cluster/seed-150182-calls-lost-at-a-goaway',
    'cluster/suspended-leader-renews-for-a-lock',
    'cluster/seed-874-disk-blamed-for-a-missing-quorum', 'cluster/seed-113-checkpoint-behind-a-renewal',
    'cluster/seed-54-full-disk-and-full-segment',
    'membership/seed-23-learner-with-a-silent-leader', 'membership/seed-101-url-not-agreed-on-yet',
    'membership/seed-619-news-of-the-group-while-it-leaves', 'membership/seed-659-snapshot-declined-for-ever', 'membership/seed-830-removed-id-added-again',
    'membership/seed-12813-cluster-id-changed-on-the-way', 'membership/seed-137-joins-past-two-that-are-broken',
    'membership/seed-13262-two-hanging-take-all-snapshots', 'membership/seed-400016-removed-and-everybody-moved',
    'membership/seed-150816-learner-added-as-a-voter', 'membership/seed-160875-login-always-at-the-dead-member',
    'membership/seed-171311-acknowledged-behind-its-replacement',
    'membership/seed-170235-removal-answered-before-its-commit',
    'membership/seed-171438-twin-added-as-a-voter',
    'membership/seed-300529-operator-without-a-certificate',
    'membership/seed-400997-restore-forgets-the-revision-of-users',
    'membership/seed-410825-old-list-always-answers-first',
    'membership/seed-180340-sole-voter-campaigns-at-once']
  test('replay ' + trace, lockstep_exe, suite: 'sim', args: ['replay', files('../../traces' / trace + '.trace.json')])
endforeach
# Up to a turn of it, and beyond its end.
foreach turn : ['9000', '99999999']
  test('replay --until ' + turn, lockstep_exe, suite: 'sim',
    args: ['replay', files('../../traces/membership/seed-830-removed-id-added-again.trace.json'), '--until', turn])
endforeach

# The benchmark against real processes, which it starts, fills, restarts and stops. Figures are not looked at; failed operations are.
foreach load : ['put', 'range', 'txn', 'mixed']
  test('bench ' + load, lockstep_exe, suite: 'process', timeout: 120,
    args: ['bench', load, '--spawn', lockstepd_exe, '--against', lockstepd_exe, '--pairs', '2', '--clients', '20', '--operations', '500',
           '--key-space', '200'])
endforeach
test('bench put, tls', lockstep_exe, suite: 'process', timeout: 120,
  args: ['bench', 'put', '--tls', '--spawn', lockstepd_exe, '--clients', '20', '--operations', '500', '--key-space', '200'])
# Watch fan-out, where events that are missing, twice or out of order are failed operations too.
foreach mode : [['plain', ['--until-told']], ['slow', ['--slow-streams', '3', '--value-bytes', '20000']], ['late', ['--behind', '2000', '--rate', '1000']]]
  test('bench watch ' + mode[0], lockstep_exe, suite: 'process', timeout: 120,
    args: ['bench', 'watch', '--spawn', lockstepd_exe, '--against', lockstepd_exe, '--pairs', '1', '--watchers', '23', '--streams', '5', '--connections',
           '2', '--clients', '4', '--operations', '300'] + mode[1])
endforeach
test('bench watch idle', lockstep_exe, suite: 'process', timeout: 120,
  args: ['bench', 'watch', '--idle', '--spawn', lockstepd_exe, '--watchers', '1000', '--json'])
# Leases that are renewed, and such as run out: one that goes too early is a failed operation.
foreach mode : [['plain', ['--rate', '2000']], ['keys', ['--keys']], ['run out', ['--run-out', '--ttl', '2']]]
  test('bench lease ' + mode[0], lockstep_exe, suite: 'process', timeout: 120,
    args: ['bench', 'lease', '--spawn', lockstepd_exe, '--against', lockstepd_exe, '--pairs', '1', '--leases', '300', '--clients', '20'] + mode[1])
endforeach
test('bench lease idle', lockstep_exe, suite: 'process', timeout: 120,
  args: ['bench', 'lease', '--idle', '--spawn', lockstepd_exe, '--leases', '1000', '--json'])
test('bench footprint', lockstep_exe, suite: 'process', timeout: 120,
  args: ['bench', 'footprint', '--spawn', lockstepd_exe, '--key-space', '500', '--json'])
