# Turns recordings into timelines and simulator plans, for the tool and for a service's simulator. No daemon links it.
incident_deps = [commands_dep, runs_dep, sim_node_dep]
incident_lib = static_library('lockstep_incident',
  'command_line.cc', 'incident.cc', 'incident_log.cc', 'replay_observer.cc', 'stage_command.cc', 'staged_plan.cc',
  kwargs: judge_settings, dependencies: incident_deps)
incident_dep = declare_dependency(link_with: incident_lib, include_directories: root_inc, dependencies: incident_deps)
