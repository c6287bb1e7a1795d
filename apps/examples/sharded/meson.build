sharded_proto = custom_target('sharded_proto', input: 'sharded.proto', output: ['sharded.pb.cc', 'sharded.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'sharded.proto'])
sharded_dep = declare_dependency(link_with: static_library('sharded', sharded_proto, dependencies: protobuf_dep), sources: sharded_proto[1],
  include_directories: '.')

shardd_exe = executable('shardd', 'main.cc', dependencies: [sharded_dep, daemon_dep, without_lines], override_options: light_optimization)
shard_sim_exe = executable('shard_sim', 'sim_main.cc', dependencies: [sharded_dep, simulation_dep, without_lines], override_options: light_optimization)

test('shard_sim', simulate, suite: 'sim', timeout: 300, args: [shard_sim_exe, '6'])
test('sharding_page', python, suite: 'process', timeout: 300,
  args: [files('page_test.py', '../../../docs/service/sharding.md'), shardd_exe, lockstep_exe])
