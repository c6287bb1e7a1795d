# Only this example needs grpc++. Without it, its test counts as skipped.
grpc_dep = dependency('grpc++', include_type: 'system', required: false, method: 'pkg-config')
grpc_plugin = find_program('grpc_cpp_plugin', required: false)
if grpc_dep.found() and grpc_plugin.found()
  tally_messages = custom_target('tally_messages', input: 'tally.proto', output: ['tally.pb.cc', 'tally.pb.h'],
    command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'tally.proto'])
  tally_stubs = custom_target('tally_stubs', input: 'tally.proto', output: ['tally.grpc.pb.cc', 'tally.grpc.pb.h'],
    command: [protoc, '--proto_path=' + meson.current_source_dir(), '--grpc_out=@OUTDIR@',
      '--plugin=protoc-gen-grpc=' + grpc_plugin.full_path(), 'tally.proto'])
  # Without NDEBUG, grpc++'s headers call a function that newer release builds of Abseil lack.
  tally_server_exe = executable('tally_server', 'main.cc', tally_messages, tally_stubs, cpp_args: ['-Wno-pedantic', '-Wno-shadow', '-DNDEBUG'],
    dependencies: [embedded_dep, allocator_dep, grpc_dep, without_lines], override_options: 'optimization=0')
  test('embedded_example', python, args: [files('example_test.py'), tally_server_exe, lockstep_exe], suite: 'process', timeout: 300)
else
  test('embedded_example', needs, args: 'grpc++', suite: 'process')
endif
