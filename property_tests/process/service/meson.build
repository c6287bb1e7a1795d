# The public API of services, and the job queue as real processes.
test('service_compile_errors', python, timeout: 120,
  args: [files('compile_errors_test.py'), meson.project_source_root(), cpp.get_id(), cpp.cmd_array()])
test('simulation', executable('simulation_test', 'simulation_test.cc', 'map_order_test.cc', 'unit_api_test.cc',
  test_code.process('../../../core/service/testing/script.proto'),
  dependencies: [jobs_dep, features_dep, simulation_dep, test_dep]))

# Streams, outboxes, tasks, indexes and authentication.
featuresd_exe = executable('featuresd', 'featuresd.cc', dependencies: [features_dep, daemon_dep, without_lines])
features_sim_exe = executable('features_sim', 'features_sim.cc', dependencies: [features_dep, simulation_dep, without_lines],
  override_options: light_optimization)
accounts_sim_exe = executable('accounts_sim', 'accounts_sim.cc', dependencies: [features_dep, simulation_dep, without_lines],
  override_options: light_optimization)
test('accounts_life', accounts_sim_exe, suite: ['sim', 'slow'], timeout: 300,
  args: ['sim', '--scenario', 'life', '--seeds', '1..8', '--traces', meson.current_build_dir()])
keys_sim_exe = executable('keys_sim', 'keys_sim.cc', dependencies: [features_dep, simulation_dep, without_lines],
  override_options: light_optimization)
test('keys_life', keys_sim_exe, suite: ['sim', 'slow'], timeout: 300,
  args: ['sim', '--scenario', 'life', '--seeds', '1..6', '--traces', meson.current_build_dir()])
reminders_sim_exe = executable('reminders_sim', 'reminders_sim.cc', dependencies: [features_dep, simulation_dep, without_lines],
  override_options: light_optimization)
test('reminders_life', reminders_sim_exe, suite: ['sim', 'slow'], timeout: 300,
  args: ['sim', '--scenario', 'life', '--seeds', '1..6', '--traces', meson.current_build_dir()])
features_client_exe = executable('features_client', 'features_client.cc', dependencies: [features_dep, client_dep, without_lines])
test('features', python, args: [files('features_test.py'), featuresd_exe, features_client_exe], suite: 'process', timeout: 300)
test('orders', needs, args: with_ordersd + [files('orders_test.py'), ordersd_exe, lockstep_exe], suite: 'process', timeout: 300)
test('features_sim', simulate, suite: 'sim', timeout: 300, args: [features_sim_exe, '12'])
test('features_sim_long', features_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '13..500', '--jobs', '2', '--traces', meson.current_build_dir()])

queue2 = custom_target('queue2', output: ['queue2.cc', 'jobs2.proto', 'queue2_sim.cc'],
  command: [python, files('next_release.py'), meson.project_source_root() / 'apps/examples/queue', '@OUTDIR@'],
  depend_files: files('../../../apps/examples/queue/queue.h', '../../../apps/examples/queue/jobs.proto'))
queue2_messages = custom_target('queue2_messages', input: queue2[1], output: ['jobs2.pb.cc', 'jobs2.pb.h'],
  command: api_generate + [protoc, '@OUTDIR@', '@OUTDIR@', 'jobs2.proto'])
queued2_exe = executable('queued2', queue2[0], queue2_messages, cpp_args: '-w', dependencies: [daemon_dep, without_lines], override_options: 'optimization=0')
queue2_sim_exe = executable('queue2_sim', queue2[2], queue2_messages, cpp_args: '-w', dependencies: [simulation_dep, without_lines],
  override_options: 'optimization=0')

queue_test = [files('queue_test.py'), queued_exe, queued2_exe, lockstep_exe]
test('queue', python, args: queue_test, suite: 'process', timeout: 300)
test('queue_gigabyte', python, args: queue_test + ['QueueTest.test_backup_and_restore_then_a_fourth_member_and_a_wiped_one'],
  env: ['QUEUE_TEST_MEGABYTES=1024'], suite: 'long', timeout: 900, is_parallel: false)

test('founding', python, args: [files('founding_test.py'), queued_exe, lockstep_exe], suite: 'process', timeout: 300)

drive_test = [files('drive_test.py'), queued_exe, jobs_sim_exe, planted_sim_exe, queued2_exe, queue2_sim_exe, lockstep_exe]
test('service_check', python, args: drive_test + ['CheckTest'], timeout: 120)
test('service_drive', python, args: drive_test + ['DriveTest'], suite: 'process', timeout: 300)
test('service_stage', python, args: drive_test + ['StageTest'], suite: 'process', timeout: 300)

test('dev', python, args: [files('dev_test.py'), counterd_exe, lockstepd_exe], suite: 'process', timeout: 300)
test('web_headers', python, args: [files('web_test.py'), counterd_exe, 'HeadersTest'], suite: ['process', 'slow'], timeout: 120)
test('web_browser', python, args: [files('web_test.py'), counterd_exe, 'BrowserTest'], suite: 'long', timeout: 300)
test('stock_clients', python, args: [files('stock_clients_test.py'), counterd_exe], suite: 'long', timeout: 1800, is_parallel: false)

# The Python client, installed with pip: beside Debian's grpcio and protobuf, and with the newest ones.
python_client_test = with_ordersd + [files('python_install_test.py'), meson.project_source_root() / 'apps/python', featuresd_exe, ordersd_exe]
test('python_client', needs, args: python_client_test, suite: 'process', timeout: 300)
test('python_client_fresh', needs, args: python_client_test + ['--fresh'], suite: 'long', timeout: 900)

# The Kubernetes manifests of `lockstep new`.
test('deployment', python, args: [files('deployment_test.py'), lockstep_exe, lockstepd_exe, queued_exe], suite: 'long', timeout: 900,
  is_parallel: false)

# Two releases of a service whose messages differ.
catalog_old_proto = custom_target('catalog_old_proto', input: 'catalog.proto', output: 'catalog.proto', capture: true,
  command: ['grep', '-v', '// new$', '@INPUT@'])
catalog_old_messages = custom_target('catalog_old_messages', input: catalog_old_proto, output: ['catalog.pb.cc', 'catalog.pb.h'],
  command: api_generate + [protoc, '@OUTDIR@', '@OUTDIR@', 'catalog.proto'])
catalog_old_exe = executable('catalog_old', 'catalog.cc', catalog_old_messages, dependencies: [daemon_dep, without_lines], override_options: 'optimization=0')
catalog_new_exe = executable('catalog_new', 'catalog.cc', proto_code.process('catalog.proto'), implicit_include_directories: false,
  dependencies: [daemon_dep, without_lines], override_options: 'optimization=0')
catalog_test = files('catalog_test.py')
test('catalog', python, args: [catalog_test, catalog_old_exe, catalog_new_exe], suite: 'process', timeout: 120)
# For a build with another protobuf: one of the two programs is that of build/.
catalog_of_gcc = meson.project_source_root() / 'build/property_tests/process/service/catalog_'
test('catalog_from_gcc', python, args: [catalog_test, catalog_of_gcc + 'old', catalog_new_exe], suite: 'compilers', timeout: 120)
test('catalog_to_gcc', python, args: [catalog_test, catalog_old_exe, catalog_of_gcc + 'new'], suite: 'compilers', timeout: 120)
