# Builds the framework from source for a CMake project, and defines the targets of LockstepTargets.cmake.
#
# 1. CMake finds the libraries, and prefers those for which the project already has targets.
# 2. CMake compiles an empty file that depends on them. That records the project's whole compiler command, whether its flags come from
#    variables, a toolchain file, a directory or a library.
# 3. run_meson.py gives that command to Meson, which compiles the parts that the project's programs link.
set(LOCKSTEP_JOBS "" CACHE STRING "How many files of Lockstep are compiled at once; by default one for each core and each 2.5 GiB")
set(here "${CMAKE_CURRENT_LIST_DIR}")
set(missing "")

# --- programs -----------------------------------------------------------------------------------------
include("${here}/LockstepCompiler.cmake")
_lockstep_check_compiler(problem)
if(problem)
  message(FATAL_ERROR "${problem}")
endif()
find_package(Threads REQUIRED)
find_package(PkgConfig QUIET)
if(NOT PKG_CONFIG_FOUND)
  list(APPEND missing pkg-config)
endif()
foreach(program meson ninja python3)
  string(TOUPPER "LOCKSTEP_${program}" variable)
  find_program(${variable} ${program})
  if(NOT ${variable})
    list(APPEND missing ${program})
  endif()
endforeach()

# --- libraries ----------------------------------------------------------------------------------------
set(linked_libraries "")
set(all_libraries "")
set(modules "")  # NAME=VERSION
file(STRINGS "${here}/../framework/modules.txt" rows REGEX "^[a-z]")
foreach(row IN LISTS rows)
  separate_arguments(row UNIX_COMMAND "${row}")
  list(POP_FRONT row module use target)
  set(module_version unknown)
  if(NOT TARGET ${target} AND PKG_CONFIG_FOUND)
    pkg_check_modules(Lockstep_${module} QUIET IMPORTED_TARGET GLOBAL ${module})
    set(target PkgConfig::Lockstep_${module})
    set(module_version "${Lockstep_${module}_VERSION}")
  endif()
  if(NOT TARGET ${target})
    list(APPEND missing ${module})
  endif()
  list(APPEND modules "${module}=${module_version}")
  list(APPEND all_libraries ${target})
  if(use STREQUAL "linked")
    list(APPEND linked_libraries ${target})
  endif()
  if(module STREQUAL "protobuf")
    set(protobuf ${target})
  endif()
endforeach()

if(TARGET protobuf::libprotobuf AND TARGET protobuf::protoc)
  set(protoc protobuf::protoc)
  set(protoc_file "$<TARGET_FILE:protobuf::protoc>")
else()
  find_program(LOCKSTEP_PROTOC protoc HINTS "${Lockstep_protobuf_PREFIX}/bin")
  set(protoc "${LOCKSTEP_PROTOC}")
  set(protoc_file "${LOCKSTEP_PROTOC}")
  if(NOT LOCKSTEP_PROTOC)
    list(APPEND missing protoc)
  endif()
endif()
set_property(GLOBAL PROPERTY LOCKSTEP_PROTOC "${protoc}")

# rapidcheck has no pkg-config module.
find_path(LOCKSTEP_RAPIDCHECK_HEADERS rapidcheck.h)
find_library(LOCKSTEP_RAPIDCHECK rapidcheck)

if(missing)
  list(JOIN missing ", " missing)
  message(FATAL_ERROR "Lockstep needs these programs and pkg-config modules: ${missing}.\n"
    "The group `build` of ${PROJECT_SOURCE_DIR}/.ci/packages.txt names their packages in Debian and in conda-forge.")
endif()

set(parts service)
set(other_headers "")
set(rapidcheck "")
if(LOCKSTEP_RAPIDCHECK AND LOCKSTEP_RAPIDCHECK_HEADERS)
  list(APPEND parts simulation lockstep)
  list(APPEND other_headers "${LOCKSTEP_RAPIDCHECK_HEADERS}")
  set(rapidcheck "${LOCKSTEP_RAPIDCHECK}")
else()
  message(STATUS "Lockstep: Lockstep::simulation and Lockstep::lockstep are not available. Install librapidcheck-dev to use them.")
endif()

# --- the project's compiler command -------------------------------------------------------------------
set(run_meson "${LOCKSTEP_PYTHON3}" "${here}/run_meson.py")
file(CONFIGURE OUTPUT empty.cc CONTENT "")
add_library(lockstep_flags OBJECT EXCLUDE_FROM_ALL "${CMAKE_CURRENT_BINARY_DIR}/empty.cc")
target_link_libraries(lockstep_flags PRIVATE ${all_libraries})
target_include_directories(lockstep_flags SYSTEM PRIVATE ${other_headers})
set(launcher ${run_meson} record ${CMAKE_CXX_COMPILER_LAUNCHER})
set_target_properties(lockstep_flags PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}"
  CXX_CLANG_TIDY "" CXX_CPPCHECK "" CXX_CPPLINT "" CXX_INCLUDE_WHAT_YOU_USE "" CXX_SCAN_FOR_MODULES OFF UNITY_BUILD OFF)

# --- the archives -------------------------------------------------------------------------------------
get_property(is_multi_config GLOBAL PROPERTY GENERATOR_IS_MULTI_CONFIG)
if(is_multi_config)
  set(configurations ${CMAKE_CONFIGURATION_TYPES})
  set(build "${CMAKE_CURRENT_BINARY_DIR}/meson-$<CONFIG>")
else()
  set(configurations "")
  set(build "${CMAKE_CURRENT_BINARY_DIR}/meson")
  file(MAKE_DIRECTORY "${build}")
endif()
foreach(configuration IN LISTS configurations)
  file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/meson-${configuration}")
endforeach()

set(archives "")
set(previous "")
foreach(part IN LISTS parts)
  set(archive "apps/packages/framework/liblockstep_${part}.a")
  add_custom_target(lockstep_${part}_archive
    COMMAND ${run_meson} build --directory "${build}" --archive "${archive}" --object "$<TARGET_OBJECTS:lockstep_flags>"
      --compiler "${CMAKE_CXX_COMPILER}" --processor "${CMAKE_SYSTEM_PROCESSOR}" "--jobs=${LOCKSTEP_JOBS}" "--rapidcheck=${rapidcheck}"
      --modules ${modules} --programs "meson=${LOCKSTEP_MESON}" "ninja=${LOCKSTEP_NINJA}" "python3=${LOCKSTEP_PYTHON3}"
      "ar=${CMAKE_AR}" "pkgconfig=${PKG_CONFIG_EXECUTABLE}" "protoc=${protoc_file}"
    BYPRODUCTS "${build}/${archive}"
    COMMENT "Building Lockstep's ${part} library"
    USES_TERMINAL VERBATIM)
  add_dependencies(lockstep_${part}_archive lockstep_flags)

  add_library(Lockstep::${part}_archive STATIC IMPORTED GLOBAL)
  string(REPLACE "$<CONFIG>" "${CMAKE_DEFAULT_BUILD_TYPE}" location "${build}/${archive}")
  set_target_properties(Lockstep::${part}_archive PROPERTIES IMPORTED_LOCATION "${location}")
  foreach(configuration IN LISTS configurations)
    string(TOUPPER "${configuration}" suffix)
    string(REPLACE "$<CONFIG>" "${configuration}" location "${build}/${archive}")
    set_target_properties(Lockstep::${part}_archive PROPERTIES IMPORTED_LOCATION_${suffix} "${location}")
  endforeach()
  add_dependencies(Lockstep::${part}_archive lockstep_${part}_archive)
  string(TOUPPER ${part} keyword)
  list(APPEND archives ${keyword} Lockstep::${part}_archive)

  # Each part needs the one before it. This order also keeps two runs of Ninja out of one directory.
  if(previous)
    add_dependencies(lockstep_${part}_archive lockstep_${previous}_archive)
    target_link_libraries(Lockstep::${part}_archive INTERFACE Lockstep::${previous}_archive "${rapidcheck}")
  endif()
  set(previous ${part})
endforeach()

# --- the targets --------------------------------------------------------------------------------------
# The public headers have an include directory of their own, so that a service does not see core/, io/ and sim/.
file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/public")
file(CREATE_LINK "${PROJECT_SOURCE_DIR}/lockstep" "${CMAKE_CURRENT_BINARY_DIR}/public/lockstep" SYMBOLIC)

include("${here}/LockstepTargets.cmake")
_lockstep_find_allocator(allocator jemalloc GLOBAL)
_lockstep_add_targets(SCOPE GLOBAL ${archives} PROTOBUF ${protobuf} LIBRARIES ${linked_libraries} ALLOCATOR ${allocator}
  PUBLIC_HEADERS "${CMAKE_CURRENT_BINARY_DIR}/public" OTHER_HEADERS "${PROJECT_SOURCE_DIR}" "${build}" ${other_headers})
