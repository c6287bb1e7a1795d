# A library of its own, because only the tool links it.
sim_import_deps = [sim_dep, etcd_dep]
sim_import_lib = static_library('lockstep_sim_import', 'import_oracle.cc', 'import_scenario.cc', 'step_faults.cc', 'stopped_etcd.cc',
  kwargs: judge_settings, dependencies: sim_import_deps)
sim_import_dep = declare_dependency(link_with: sim_import_lib, include_directories: root_inc, dependencies: sim_import_deps)
