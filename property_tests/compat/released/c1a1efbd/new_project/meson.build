project('tally', 'cpp', meson_version: '>=1.0', default_options: ['cpp_std=c++20', 'optimization=2'])
# Makes `table.get(key)->set_x(1)`, which changes only a copy, a compile error.
add_project_arguments('-DLOCKSTEP_STRICT', language: 'cpp')

service = dependency('lockstep-service')
simulation = dependency('lockstep-simulation')

# link_whole keeps the description of a service even if no code refers to its file.
protoc = generator(find_program('protoc'), output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'], depfile: '@BASENAME@.d',
  arguments: ['--proto_path=@CURRENT_SOURCE_DIR@', '--cpp_out=@BUILD_DIR@', '--dependency_out=@DEPFILE@', '@INPUT@'])
proto_lib = static_library('proto', protoc.process('tally.proto', preserve_path_from: meson.current_source_dir()),
  dependencies: dependency('protobuf'))
proto = declare_dependency(link_whole: proto_lib, include_directories: proto_lib.private_dir_include())

daemon = executable('tallyd', 'main.cc', dependencies: [proto, service])
test('schema', daemon, args: ['schema', '--check', files('schema.txt')])

simulator = executable('tally_sim', 'simulation_main.cc', dependencies: [proto, simulation])
test('simulation', simulator, args: ['sim', '--seeds', '1..20'], timeout: 300)

if meson.get_compiler('cpp').has_header('doctest/doctest.h')
  test_main = static_library('test_main', 'test_main.cc', override_options: 'optimization=0')
  # It is built after each edit, so it is not optimised.
  test('unit', executable('tally_unit_test', 'service_test.cc', link_with: test_main, dependencies: [proto, simulation],
    override_options: 'optimization=0'))
  test('properties', executable('tally_test', 'simulation_test.cc', link_with: test_main, dependencies: [proto, simulation]))
endif
