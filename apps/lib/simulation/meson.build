# lockstep::Simulation.
simulation_deps = [sim_service_dep, runs_dep, client_dep, incident_dep, serve_dep]
simulation_lib = static_library('lockstep_simulation', 'run.cc', 'debug_command.cc',
  'driver.cc', 'history.cc', 'history_check.cc', 'history_commands.cc', 'log_reader.cc', 'stage.cc',
  kwargs: judge_settings, dependencies: simulation_deps)
# A library of its own, so that only the programs that call find_counterexample() link rapidcheck.
property_lib = static_library('lockstep_property', 'property.cc', kwargs: judge_settings, dependencies: [sim_service_dep, serve_dep, rapidcheck_dep])
# Likewise, so that a unit test links no simulated cluster.
unit_run_lib = static_library('lockstep_unit_run', 'system_watch.cc', 'unit_run.cc', 'unit_run_calls.cc', kwargs: judge_settings,
  dependencies: sim_service_dep)
simulation_dep = declare_dependency(link_with: [simulation_lib, property_lib, unit_run_lib], include_directories: root_inc,
  dependencies: simulation_deps + [rapidcheck_dep])
