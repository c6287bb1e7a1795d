# Runs any lockstep::Service in the simulator. It links nothing of core/etcd.
sim_service_deps = [sim_node_dep, service_dep, service_client_dep]
# The reference is a library of its own, so that unit tests link only this part.
reference_lib = static_library('lockstep_reference',
  'call.cc', 'execution.cc', 'fakes.cc', 'index_check.cc', 'key_memory.cc', 'migration_check.cc', 'reference.cc', 'reference_end.cc',
  'reference_text.cc', 'rows.cc', 'steady_authenticator.cc', 'workload.cc',
  kwargs: judge_settings, dependencies: sim_service_deps)
sim_service_lib = static_library('lockstep_sim_service',
  'action_run.cc', 'draw.cc', 'line.cc', 'lineages.cc', 'local_run.cc', 'stream_check.cc',
  'call_relay.cc', 'client_program.cc', 'client_streams.cc', 'inspection.cc', 'oracle.cc', 'outbox_oracle.cc', 'outside.cc', 'replay.cc', 'scenario.cc',
  'sizes.cc', 'stream_oracle.cc', 'teller.cc',
  'change_comparison.cc', 'copy_taker.cc', 'crash_operator.cc', 'crash_oracle.cc', 'divergence.cc', 'handler_bugs.cc',
  'editors.cc', 'exceptions.cc', 'limit_oracle.cc', 'replay_keys.cc', 'replay_schema.cc', 'wrong_build.cc',
  'backups.cc', 'members.cc', 'replay_earlier_work.cc', 'replay_work.cc', 'restored_service.cc', 'service_run.cc',
  'upgrades_in_turn.cc', 'wait_oracle.cc', 'work_oracle.cc',
  kwargs: judge_settings, dependencies: sim_service_deps)
sim_service_dep = declare_dependency(link_with: [sim_service_lib, reference_lib], include_directories: root_inc, dependencies: sim_service_deps)

script_code = generator(api_generate[0], output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'],
  arguments: [meson.project_source_root() / 'core/api/generate.py', protoc.full_path(), meson.project_source_root() / 'core/service',
    '@BUILD_DIR@', '@PLAINNAME@'])
test('sim_service', executable('sim_service_test', 'scenario_test.cc', script_code.process('../../core/service/script.proto'),
  implicit_include_directories: false, dependencies: [sim_service_dep, test_dep]))
