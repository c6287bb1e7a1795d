people_proto = custom_target('people_proto', input: 'profiles.proto', output: ['profiles.pb.cc', 'profiles.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'profiles.proto'])
people_dep = declare_dependency(link_with: static_library('people', people_proto, dependencies: protobuf_dep), sources: people_proto[1],
  include_directories: '.')

peopled_exe = executable('peopled', 'main.cc', dependencies: [people_dep, daemon_dep, without_lines])
people_sim_exe = executable('people_sim', 'sim_main.cc', dependencies: [people_dep, simulation_dep, without_lines],
  override_options: light_optimization)
test('people_life', simulate, args: [people_sim_exe, '8', '--scenario', 'life'], suite: 'sim', timeout: 300)
