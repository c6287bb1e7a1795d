# The programs that are new or changed in d22e892d, built as its manual describes.
project('released', 'cpp', default_options: ['cpp_std=c++20', 'optimization=0', 'debug=false', 'unity=on'])

service = dependency('lockstep-service')
simulation = dependency('lockstep-simulation')

protos = {}
foreach folder, file : {'queue': 'jobs.proto', 'orders': 'orders.proto', 'sharded': 'sharded.proto'}
  protoc = generator(find_program('protoc'), output: ['@BASENAME@.pb.cc', '@BASENAME@.pb.h'],
    arguments: ['--proto_path=@CURRENT_SOURCE_DIR@/apps/examples' / folder, '--cpp_out=@BUILD_DIR@', '@PLAINNAME@'])
  proto_lib = static_library(folder, protoc.process('apps/examples' / folder / file), dependencies: dependency('protobuf'))
  protos += {folder: declare_dependency(link_whole: proto_lib, include_directories: proto_lib.private_dir_include())}
endforeach

executable('queued', 'apps/examples/queue/main.cc', dependencies: [protos['queue'], service])
executable('jobs_sim', 'apps/examples/queue/sim_main.cc', dependencies: [protos['queue'], simulation])
executable('ordersd', 'apps/examples/orders/main.cc', dependencies: [protos['orders'], service, dependency('libcurl')])
executable('orders_sim', 'apps/examples/orders/sim_main.cc', dependencies: [protos['orders'], simulation])
executable('shardd', 'apps/examples/sharded/main.cc', dependencies: [protos['sharded'], service])
executable('shard_sim', 'apps/examples/sharded/sim_main.cc', dependencies: [protos['sharded'], simulation])
executable('properties_test', 'apps/examples/queue/queue_test.cc', 'apps/examples/orders/orders_test.cc',
  cpp_args: '-DDOCTEST_CONFIG_IMPLEMENT_WITH_MAIN', dependencies: [protos['queue'], protos['orders'], simulation])
