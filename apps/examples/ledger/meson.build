ledger_proto = custom_target('ledger_proto', input: 'ledger.proto', output: ['ledger.pb.cc', 'ledger.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'ledger.proto'])
ledger_dep = declare_dependency(link_with: static_library('ledger', ledger_proto, dependencies: protobuf_dep), sources: ledger_proto[1],
  include_directories: '.', dependencies: absl_hash_map_dep)

ledgerd_exe = executable('ledgerd', 'main.cc', dependencies: [ledger_dep, daemon_dep, without_lines])
ledger_sim_exe = executable('ledger_sim', 'sim_main.cc', dependencies: [ledger_dep, simulation_dep, without_lines],
  override_options: light_optimization)
test('ledger_sim', simulate, suite: 'sim', timeout: 300, args: [ledger_sim_exe, '16'])
