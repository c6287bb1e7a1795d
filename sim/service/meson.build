# Runs any lockstep::Service in the simulator. It links nothing of core/etcd.
sim_service_deps = [sim_node_dep, service_dep, service_client_dep]
# The reference is a library of its own, so that unit tests link only this part.
reference_lib = static_library('lockstep_reference',
  'model/call.cc', 'model/execution.cc', 'model/fakes.cc', 'model/index_check.cc', 'model/key_memory.cc', 'model/migration_check.cc', 'model/reference.cc', 'model/reference_end.cc',
  'model/reference_text.cc', 'model/rows.cc', 'model/steady_authenticator.cc', 'model/workload.cc',
  kwargs: judge_settings, dependencies: sim_service_deps)
sim_service_lib = static_library('lockstep_sim_service',
  'model/action_run.cc', 'model/draw.cc', 'model/line.cc', 'scenario/lineages.cc', 'model/local_run.cc', 'model/stream_check.cc',
  'clients/call_relay.cc', 'clients/client_program.cc', 'clients/client_streams.cc', 'oracles/inspection.cc', 'oracles/oracle.cc', 'oracles/outbox_oracle.cc', 'scenario/outside.cc', 'model/replay.cc', 'scenario/scenario.cc',
  'scenario/sizes.cc', 'oracles/stream_oracle.cc', 'scenario/describer.cc',
  'oracles/change_comparison.cc', 'operators/copy_taker.cc', 'operators/crash_operator.cc', 'oracles/crash_oracle.cc', 'scenario/divergence.cc', 'operators/handler_bugs.cc',
  'operators/editors.cc', 'operators/leader_movers.cc', 'model/exceptions.cc', 'oracles/limit_oracle.cc', 'model/replay_keys.cc', 'model/replay_schema.cc', 'operators/wrong_build.cc',
  'oracles/backups.cc', 'scenario/members.cc', 'model/replay_work.cc', 'oracles/restored_service.cc', 'scenario/service_run.cc',
  'limits/bulk_run.cc', 'limits/bulk_service.cc', 'limits/disk_run.cc', 'limits/memory_run.cc', 'limits/scenario.cc', 'limits/wake_run.cc',
  'model/upgrades_in_turn.cc', 'oracles/switch_oracle.cc', 'oracles/wait_oracle.cc', 'oracles/work_oracle.cc',
  kwargs: judge_settings, dependencies: sim_service_deps)
sim_service_dep = declare_dependency(link_with: [sim_service_lib, reference_lib], include_directories: root_inc, dependencies: sim_service_deps)

test('sim_service', executable('sim_service_test', 'scenario/scenario_test.cc', test_code.process('../../core/service/testing/script.proto'),
  implicit_include_directories: false, dependencies: [sim_service_dep, test_dep]))
