# The programs that are new or changed in c1a1efbd, built as its manual describes. Those whose .proto file has only gained an option for
# Go are the same C++ programs as before.
project('released', 'cpp', default_options: ['cpp_std=c++20', 'optimization=0', 'debug=false', 'unity=on'])

service = dependency('lockstep-service')
simulation = dependency('lockstep-simulation')

protos = {}
foreach name : ['counter', 'kv', 'orders']
  protoc = generator(find_program('protoc'), output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'],
    arguments: ['--proto_path=@CURRENT_SOURCE_DIR@/apps/examples' / name, '--cpp_out=@BUILD_DIR@', '@PLAINNAME@'])
  proto_lib = static_library(name, protoc.process('apps/examples' / name / name + '.proto'), dependencies: dependency('protobuf'))
  protos += {name: declare_dependency(link_whole: proto_lib, include_directories: proto_lib.private_dir_include())}
endforeach

executable('counterd', 'apps/examples/counter/main.cc', dependencies: [protos['counter'], service])
executable('keyed_kvd', 'apps/examples/kv/bench/keyed_main.cc', dependencies: [protos['kv'], service])
executable('ordersd', 'apps/examples/orders/main.cc', dependencies: [protos['orders'], service, dependency('libcurl')])
executable('orders_test', 'apps/examples/orders/unit_test.cc', cpp_args: '-DDOCTEST_CONFIG_IMPLEMENT_WITH_MAIN',
  dependencies: [protos['orders'], simulation])
executable('orders_google_test', 'apps/examples/orders/google_test.cc', dependencies: [protos['orders'], simulation, dependency('gtest_main')])
