# The programs that are new or changed in bbeee1ff, built as its manual describes.
cmake_minimum_required(VERSION 3.21)
project(released CXX)
find_package(Lockstep REQUIRED)
include_directories(.)
add_compile_definitions(SEATS_BUILD="1" WORKLOAD_BUILD="1")

# program(NAME SOURCE LIBRARY...)
function(program name source)
  add_executable(${name} apps/examples/${source})
  target_link_libraries(${name} PRIVATE ${ARGN})
endfunction()

lockstep_add_proto(bank_proto ROOT apps/examples/bank apps/examples/bank/bank.proto)
add_library(bank_service STATIC apps/examples/bank/bank.cc)
target_link_libraries(bank_service PUBLIC bank_proto Lockstep::service)
program(bankd bank/main.cc bank_service)
program(bank bank/client_main.cc bank_proto Lockstep::service)
program(bank_sim bank/sim_main.cc bank_service Lockstep::simulation)

lockstep_add_proto(jobs_proto ROOT apps/examples/queue apps/examples/queue/jobs.proto)
program(queued queue/main.cc jobs_proto Lockstep::service)
program(queue queue/client_main.cc jobs_proto Lockstep::service)
program(jobs_sim queue/sim_main.cc jobs_proto Lockstep::simulation)
program(queue_test queue/queue_test.cc jobs_proto Lockstep::simulation)
target_compile_definitions(queue_test PRIVATE DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN)

lockstep_add_proto(kv_proto ROOT apps/examples/kv apps/examples/kv/kv.proto)
program(kvd kv/main.cc kv_proto Lockstep::service)

program(seats_sim seats/seats_sim.cc Lockstep::lockstep)
foreach(name queue_sim lock_sim tickets_sim)
  program(${name} workloads/${name}.cc Lockstep::lockstep)
endforeach()
