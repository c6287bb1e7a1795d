# These generate load and copy stores, so they are optimised like the server.
tool_client_deps = [cli_dep, endpoint_dep, service_dep, flags_dep]
tool_client_lib = static_library('lockstep_tool_client',
  'bench/figures.cc', 'bench/lease.cc', 'bench/lease_report.cc', 'bench/lease_tracker.cc', 'bench/load.cc', 'bench/options.cc',
  'bench/precise_timer.cc', 'bench/report.cc', 'bench/run.cc', 'bench/target.cc', 'bench/watch.cc', 'bench/watch_report.cc',
  'bench/watch_tracker.cc',
  'client/client_flags.cc', 'client/login.cc', 'client/server_process.cc', 'client/session.cc', 'client/value_output.cc',
  'snapshot/advertised_check.cc', 'snapshot/export.cc', 'snapshot/fetch.cc', 'snapshot/hashkv.cc', 'snapshot/member_copy.cc',
  'snapshot/new_data_directory.cc', 'snapshot/restore.cc', 'snapshot/restore_options.cc', 'snapshot/save.cc', 'snapshot/skipping_rows.cc',
  'snapshot/corruption_warning.cc', 'snapshot/pending_work.cc', 'snapshot/status.cc',
  kwargs: library_settings, dependencies: tool_client_deps)

# All other commands.
subdir('new')
tool_deps = tool_client_deps + [client_dep, incident_dep, sim_etcd_dep, sim_import_dep]
tool_lib = static_library('lockstep_tool',
  'arguments.cc', 'promote_command.cc',
  'archive/etcd_archive.cc', 'archive/expired_command.cc', 'archive/follow_command.cc',
  'bench/bench_command.cc',
  'cluster/admin_client.cc', 'cluster/admin_commands.cc', 'cluster/admin_errors.cc', 'cluster/admin_options.cc', 'cluster/changes.cc',
  'cluster/crash_commands.cc', 'cluster/member_list.cc', 'cluster/new_member.cc', 'cluster/status_report.cc', 'cluster/found_command.cc', 'cluster/upgrade_commands.cc',
  'doctor/agreement_rules.cc', 'doctor/bundle.cc', 'doctor/cluster_rules.cc', 'doctor/crash_rules.cc', 'doctor/doctor_command.cc',
  'doctor/work_rules.cc',
  'doctor/facts.cc', 'doctor/finding.cc', 'doctor/gather.cc', 'doctor/http_fetch.cc', 'doctor/listener_rules.cc', 'doctor/member_rules.cc',
  'doctor/metrics.cc', 'doctor/probe.cc', 'doctor/process_rules.cc', 'doctor/report.cc', 'doctor/rules.cc', 'doctor/standby_rules.cc',
  'doctor/store_rules.cc', 'doctor/tar.cc',
  'drive/check_command.cc', 'drive/client.cc', 'drive/drive_command.cc', 'drive/history_file.cc', 'drive/log.cc', 'drive/reads.cc',
  'drive/recorder.cc', 'drive/report.cc',
  'flight/copies.cc', 'flight/etcd_hooks.cc', 'flight/finder.cc', 'flight/flight_command.cc', 'flight/redact_segment.cc',
  'flight/redact_store.cc', 'flight/report_command.cc', 'flight/staged_requests.cc',
  'mutation/bugs_command.cc', 'mutation/fault_table.cc', 'mutation/faults_command.cc', 'mutation/isolation.cc', 'mutation/joint_search.cc',
  'mutation/mutants.cc', 'mutation/mutate_command.cc', 'mutation/mutations.cc', 'mutation/patch_switches.cc', 'mutation/planted_bugs.cc',
  'mutation/process_pool.cc', 'mutation/scoreboard.cc', 'mutation/source_copy.cc', 'mutation/switch_search.cc',
  'raw_export/export_command.cc', 'raw_export/raw_directory.cc',
  'replay/directory_copy.cc', 'replay/directory_kind.cc', 'replay/examination.cc', 'replay/lone_start.cc', 'replay/member_facts.cc',
  'replay/replay_command.cc', 'replay/replay_page.cc', 'replay/replay_text.cc',
  new_sources, link_with: tool_client_lib, dependencies: tool_deps,
  kwargs: judge_settings + {'override_options': light_optimization + small_units})
tool_dep = declare_dependency(link_with: [tool_lib, tool_client_lib], include_directories: root_inc, dependencies: tool_deps)

lockstep_exe = executable('lockstep', 'main.cc', implicit_include_directories: false, dependencies: tool_dep,
  override_options: light_optimization, install: true)

# A custom_target with this command and the paths of patches and sources writes a source file that has those planted bugs.
plant_exe = executable('plant', 'mutation/plant_main.cc', 'mutation/mutations.cc', 'mutation/patch_switches.cc',
  implicit_include_directories: false, dependencies: [io_real_dep, without_lines], override_options: 'optimization=0')
plant = [find_program('env'), plant_exe, meson.project_source_root(), '@OUTPUT@', '@DEPFILE@']  # with `env`, a cross build can be configured

test('tool', executable('tool_test',
  'bench/lease_report_test.cc', 'bench/lease_test.cc', 'bench/lease_tracker_test.cc', 'bench/load_test.cc', 'bench/options_test.cc',
  'bench/report_test.cc', 'bench/run_test.cc', 'bench/watch_report_test.cc', 'bench/watch_test.cc', 'bench/watch_tracker_test.cc',
  'client/client_flags_test.cc', 'client/login_test.cc', 'client/value_output_test.cc',
  'cluster/admin_errors_test.cc', 'cluster/member_list_test.cc', 'cluster/new_member_test.cc', 'cluster/status_report_test.cc',
  'doctor/metrics_test.cc', 'doctor/report_test.cc', 'doctor/rules_test.cc',
  'drive/recorder_test.cc',
  'flight/incident_test.cc', 'flight/staged_requests_test.cc',
  'mutation/fault_table_test.cc', 'mutation/isolation_test.cc', 'mutation/mutants_test.cc', 'mutation/mutations_test.cc',
  'mutation/patch_switches_test.cc', 'mutation/scoreboard_test.cc',
  'replay/directory_copy_test.cc', 'replay/examination_test.cc', 'replay/lone_start_test.cc',
  'snapshot/fetch_test.cc', 'snapshot/part_file_test.cc',
  implicit_include_directories: false, dependencies: [tool_dep, test_dep]), workdir: meson.project_source_root(), timeout: 120)
test('new', find_program('python3'), args: [files('new/new_test.py'), lockstep_exe])
test('export_raw', find_program('python3'), suite: 'process', timeout: 120,
  args: [files('raw_export/export_test.py'), lockstep_exe, meson.project_source_root() / 'traces/released'])

# The fault catalogue: kinds, words and patches are those of the table in the document.
test('fault table of the document', lockstep_exe, args: ['faults', '--source', meson.project_source_root()])

# The simulator at work. Each seed runs twice, and both runs must have one digest.
test('single', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '60'])
test('single_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '1001..2000', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('bug_traces', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['bugs', '--only-traces', '--source', meson.project_source_root(), '--work', meson.current_build_dir() / 'bug-traces'])
test('focused', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '20', '--scenario', 'cluster', '--focused'])
test('sweep_long', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['sim', '--scenario', 'cluster', '--sweep', '--seeds', '1..800', '--jobs', '2', '--traces', meson.current_build_dir()])
test('sweep', find_program('python3'), suite: 'sim', timeout: 600, args: [files('sweep_test.py'), lockstep_exe])
test('rot', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'rot', '--seeds', '1..300', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('checks', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '20', '--scenario', 'checks'])
test('checks_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'checks', '--seeds', '1001..1300', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('cluster', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '60', '--scenario', 'cluster'])
test('cluster_long', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['sim', '--scenario', 'cluster', '--seeds', '1001..1400', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('membership', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '20', '--scenario', 'membership'])
test('membership_long', lockstep_exe, suite: 'long', timeout: 3600, is_parallel: false,
  args: ['sim', '--scenario', 'membership', '--seeds', '401..640', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('sim_sparse', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '16', '--scenario', 'sparse'])
test('sim_discovery', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '8', '--scenario', 'discovery'])
test('sim_import', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '40', '--scenario', 'import'])
test('sim_repair', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '12', '--scenario', 'repair'])
test('sim_lineage', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '14', '--scenario', 'lineage'])
test('sim_disaster', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '12', '--scenario', 'disaster'])
test('sim_life', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '12', '--scenario', 'life'])
test('sim_renewal', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '12', '--scenario', 'renewal'])
test('sim_standby', simulate, suite: 'sim', timeout: 600, args: [lockstep_exe, '12', '--scenario', 'standby'])
test('sim_standby_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'standby', '--seeds', '1001..1200', '--jobs', '2', '--traces', meson.current_build_dir()])
test('sim_import_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'import', '--seeds', '1001..2000', '--jobs', '2', '--traces', meson.current_build_dir()])
test('sim_discovery_long', lockstep_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--scenario', 'discovery', '--seeds', '1001..1040', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('compare', lockstep_exe, suite: 'long', timeout: 1800,
  args: ['compare', '--seeds', '1..200'])

# A replay up to a turn of a sample trace, and beyond its end.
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
