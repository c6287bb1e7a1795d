# A service for the planted bugs, and its test as real processes.
bank_proto = custom_target('bank_proto', input: 'bank.proto', output: ['bank.pb.cc', 'bank.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'bank.proto'])
bank_dep = declare_dependency(link_with: static_library('bank_messages', bank_proto, dependencies: protobuf_dep), sources: bank_proto[1],
  include_directories: '.')

bankd_exe = executable('bankd', 'bank.cc', 'main.cc', dependencies: [bank_dep, daemon_dep, without_lines], override_options: light_optimization)
bank_exe = executable('bank', 'client_main.cc', dependencies: [bank_dep, client_dep, without_lines], override_options: light_optimization)
test('bank', python, args: [files('bank_test.py'), bankd_exe, bank_exe, '5'], suite: ['process', 'slow'], timeout: 300)
