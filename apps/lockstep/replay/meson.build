# The parts of `lockstep replay DATA-DIR`.
replay_deps = [runs_dep, sim_dep, etcd_dep, snapshot_dep, doctor_dep, flags_dep, playback_dep, json_dep]
replay_lib = static_library('lockstep_replay', 'directory_copy.cc', 'directory_kind.cc', 'examination.cc', 'lone_start.cc',
  'member_facts.cc', 'replay_command.cc', 'replay_page.cc', 'replay_text.cc',
  include_directories: root_inc, implicit_include_directories: false, dependencies: replay_deps, override_options: light_optimization)
replay_dep = declare_dependency(link_with: replay_lib, include_directories: root_inc, dependencies: replay_deps)

test('replay', executable('replay_test', 'directory_copy_test.cc', 'examination_test.cc', 'lone_start_test.cc',
  implicit_include_directories: false, dependencies: [replay_dep, test_dep]))
