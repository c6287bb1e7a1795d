# The targets that a project gets, from the installed package and from a checkout alike:
#
#   Lockstep::service               <lockstep/service.h> and <lockstep/client.h>; a program also gets jemalloc
#   Lockstep::service_no_allocator  the same without jemalloc
#   Lockstep::simulation            those headers and <lockstep/simulation.h>
#   Lockstep::lockstep              those and the headers of the simulated etcd, such as "sim/etcd/application.h"
#   lockstep_add_proto()            see LockstepProto.cmake
include("${CMAKE_CURRENT_LIST_DIR}/LockstepProto.cmake")

# Sets `result` to the target of the allocator's pkg-config module, or to nothing. Further arguments go to pkg_check_modules().
function(_lockstep_find_allocator result module)
  set(${result} "" PARENT_SCOPE)
  if(NOT module)
    return()
  endif()
  pkg_check_modules(LockstepAllocator QUIET IMPORTED_TARGET ${ARGN} ${module})
  if(LockstepAllocator_FOUND)
    set(${result} PkgConfig::LockstepAllocator PARENT_SCOPE)
  else()
    message(STATUS "Lockstep: without ${module} a service needs about a third more CPU time. Install libjemalloc-dev to use it.")
  endif()
endfunction()

# SCOPE is GLOBAL or empty. SERVICE, SIMULATION and LOCKSTEP are targets with the code of each part; without SIMULATION only a service can
# be built. PROTOBUF, LIBRARIES and ALLOCATOR are the targets of other libraries; ALLOCATOR may be empty.
function(_lockstep_add_targets)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "SCOPE;SERVICE;SIMULATION;LOCKSTEP;PROTOBUF;ALLOCATOR;PUBLIC_HEADERS" "LIBRARIES;OTHER_HEADERS")

  add_library(Lockstep::protobuf INTERFACE IMPORTED ${arg_SCOPE})
  target_link_libraries(Lockstep::protobuf INTERFACE ${arg_PROTOBUF})

  # The code comes before the libraries that it needs.
  list(TRANSFORM arg_LIBRARIES REPLACE ".+" "$<LINK_ONLY:\\0>" OUTPUT_VARIABLE linked)
  target_link_libraries(${arg_SERVICE} INTERFACE Lockstep::protobuf ${linked} resolv Threads::Threads)

  add_library(Lockstep::service_no_allocator INTERFACE IMPORTED ${arg_SCOPE})
  target_compile_features(Lockstep::service_no_allocator INTERFACE cxx_std_23)
  target_include_directories(Lockstep::service_no_allocator INTERFACE "${arg_PUBLIC_HEADERS}")
  target_link_libraries(Lockstep::service_no_allocator INTERFACE ${arg_SERVICE})

  add_library(Lockstep::service INTERFACE IMPORTED ${arg_SCOPE})
  target_link_libraries(Lockstep::service INTERFACE Lockstep::service_no_allocator)
  # The allocator is the choice of the program, never of a shared library. Sanitizers bring their own.
  if(arg_ALLOCATOR AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize=[a-z,]*(address|thread|leak|memory)")
    set(is_program "$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>")
    target_link_libraries(Lockstep::service INTERFACE "$<${is_program}:$<LINK_ONLY:${arg_ALLOCATOR}>>")
  endif()

  if(NOT arg_SIMULATION)
    return()
  endif()
  add_library(Lockstep::simulation INTERFACE IMPORTED ${arg_SCOPE})
  target_link_libraries(Lockstep::simulation INTERFACE ${arg_SIMULATION} Lockstep::service_no_allocator)

  add_library(Lockstep::lockstep INTERFACE IMPORTED ${arg_SCOPE})
  target_include_directories(Lockstep::lockstep INTERFACE ${arg_OTHER_HEADERS})
  target_link_libraries(Lockstep::lockstep INTERFACE ${arg_LOCKSTEP} Lockstep::simulation ${arg_LIBRARIES})
endfunction()
