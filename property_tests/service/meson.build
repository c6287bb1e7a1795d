# The public API of services, and the job queue as real processes.
test('service_compile_errors', python, args: [files('compile_errors_test.py'), meson.project_source_root(), cpp.cmd_array()], timeout: 120)
test('simulation', executable('simulation_test', 'simulation_test.cc', 'map_order_test.cc', script_code.process('../../core/service/script.proto'),
  dependencies: [jobs_dep, simulation_dep, test_dep]))

queue2 = custom_target('queue2', output: ['queue2.cc', 'jobs2.proto', 'queue2_sim.cc'],
  command: [python, files('next_release.py'), meson.project_source_root() / 'apps/examples/queue', '@OUTDIR@'],
  depend_files: files('../../apps/examples/queue/queue.h', '../../apps/examples/queue/jobs.proto'))
queue2_messages = custom_target('queue2_messages', input: queue2[1], output: ['jobs2.pb.cc', 'jobs2.pb.h'],
  command: api_generate + [protoc, '@OUTDIR@', '@OUTDIR@', 'jobs2.proto'])
queued2_exe = executable('queued2', queue2[0], queue2_messages, cpp_args: '-w', dependencies: daemon_dep, override_options: 'optimization=0')
queue2_sim_exe = executable('queue2_sim', queue2[2], queue2_messages, cpp_args: '-w', dependencies: simulation_dep,
  override_options: 'optimization=0')

queue_test = [files('queue_test.py'), queued_exe, queued2_exe, lockstep_exe]
test('queue', python, args: queue_test, suite: 'process', timeout: 300)
test('queue_gigabyte', python, args: queue_test + ['QueueTest.test_backup_and_restore_then_a_fourth_member_and_a_wiped_one'],
  env: ['QUEUE_TEST_MEGABYTES=1024'], suite: 'long', timeout: 900, is_parallel: false)

drive_test = [files('drive_test.py'), queued_exe, jobs_sim_exe, planted_sim_exe, queued2_exe, queue2_sim_exe, lockstep_exe]
test('service_check', python, args: drive_test + ['CheckTest'], timeout: 120)
test('service_drive', python, args: drive_test + ['DriveTest'], suite: 'process', timeout: 300)
test('service_stage', python, args: drive_test + ['StageTest'], suite: 'process', timeout: 300)
