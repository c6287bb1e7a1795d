# The commands on flight recordings.
player_deps = [incident_dep, replay_dep, sim_etcd_dep]
player_lib = static_library('lockstep_player', 'redact_segment.cc', 'redact_store.cc', 'copies.cc', 'finder.cc',
  'flight_command.cc', 'etcd_hooks.cc', 'report_command.cc',
  'staged_requests.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: player_deps, override_options: light_optimization)
player_dep = declare_dependency(link_with: player_lib, include_directories: root_inc, dependencies: player_deps)

test('player', executable('player_test', 'incident_test.cc', 'staged_requests_test.cc', implicit_include_directories: false,
  dependencies: [player_dep, test_dep]))
