# Builds the previous release's examples as a user's project. released_test.py copies this file beside them.
cmake_minimum_required(VERSION 4.4)
project(released CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

find_package(Lockstep REQUIRED)
find_package(CURL REQUIRED)
find_package(doctest REQUIRED)
include_directories(.)

# example(NAME FOLDER SOURCE... LINK LIBRARY...)
function(example name folder)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" LINK)
  list(TRANSFORM arg_UNPARSED_ARGUMENTS PREPEND apps/examples/${folder}/)
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${arg_LINK})
endfunction()

foreach(folder counter kv ledger orders profiles queue sharded)
  file(GLOB protos apps/examples/${folder}/*.proto)
  lockstep_add_proto(${folder}_proto ROOT apps/examples/${folder} ${protos})
  example(${folder}_daemon ${folder} main.cc LINK ${folder}_proto Lockstep::service)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/apps/examples/${folder}/sim_main.cc)
    example(${folder}_sim ${folder} sim_main.cc LINK ${folder}_proto Lockstep::simulation)
  endif()
endforeach()
target_link_libraries(orders_daemon PRIVATE CURL::libcurl)
example(queue_client queue client_main.cc LINK queue_proto Lockstep::service)

example(orders_test orders unit_test.cc LINK orders_proto Lockstep::simulation doctest::doctest)
target_compile_definitions(orders_test PRIVATE DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN)

foreach(name lock queue tickets)
  example(${name}_workload_sim workloads ${name}_sim.cc LINK Lockstep::lockstep)
  target_compile_definitions(${name}_workload_sim PRIVATE WORKLOAD_BUILD="released")
endforeach()

# The example of an embedded member has a grpc++ server. Without NDEBUG, grpc++'s headers call a function that some builds of Abseil lack.
find_package(PkgConfig REQUIRED)
pkg_check_modules(Grpc REQUIRED IMPORTED_TARGET grpc++)
find_program(GRPC_PLUGIN grpc_cpp_plugin REQUIRED)
set(embedded ${CMAKE_CURRENT_SOURCE_DIR}/apps/examples/embedded)
lockstep_add_proto(tally_proto ROOT ${embedded} ${embedded}/tally.proto)
add_custom_command(OUTPUT tally.grpc.pb.cc tally.grpc.pb.h
  COMMAND protoc --proto_path=${embedded} --grpc_out=. --plugin=protoc-gen-grpc=${GRPC_PLUGIN} tally.proto)
example(tally_server embedded main.cc LINK tally_proto Lockstep::service PkgConfig::Grpc)
target_sources(tally_server PRIVATE tally.grpc.pb.cc)
target_include_directories(tally_server PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
target_compile_definitions(tally_server PRIVATE NDEBUG)
