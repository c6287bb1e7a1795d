# Runs any lockstep::Service in the simulator. It links nothing of core/etcd.
sim_service_deps = [sim_dep, service_dep, service_client_dep]
sim_service_lib = static_library('lockstep_sim_service',
  'action_run.cc', 'call.cc', 'draw.cc', 'execution.cc', 'line.cc', 'local_run.cc', 'reference.cc', 'rows.cc', 'workload.cc',
  'client_program.cc', 'inspection.cc', 'oracle.cc', 'replay.cc', 'scenario.cc', 'sizes.cc', 'teller.cc',
  kwargs: judge_settings, dependencies: sim_service_deps)
sim_service_dep = declare_dependency(link_with: sim_service_lib, include_directories: root_inc, dependencies: sim_service_deps)
