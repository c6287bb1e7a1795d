bank_proto = custom_target('bank_proto', input: 'bank.proto', output: ['bank.pb.cc', 'bank.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'bank.proto'])
# File by file, so that the client links only the messages, and planted_sim can replace bank.cc.
bank_lib = static_library('bank', 'bank.cc', bank_proto, dependencies: public_dep, override_options: ['unity=off'])
bank_dep = declare_dependency(link_with: bank_lib, sources: bank_proto[1], include_directories: '.', dependencies: public_dep)

bankd_exe = executable('bankd', 'main.cc', dependencies: [bank_dep, daemon_dep, without_lines])
bank_exe = executable('bank', 'client_main.cc', dependencies: [bank_dep, client_dep, without_lines])

bank_sim_exe = executable('bank_sim', 'sim_main.cc', dependencies: [bank_dep, simulation_dep, without_lines], override_options: light_optimization)

test('bank_sim', simulate, suite: 'sim', timeout: 300, args: [bank_sim_exe, '10'])
test('bank_sim_long', bank_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '11..300', '--jobs', '2', '--traces', meson.current_build_dir()])

test('bank_size', python, suite: 'tree', args: [files('size_test.py'), meson.current_source_dir(), bankd_exe, bank_sim_exe])
