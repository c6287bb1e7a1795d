# lockstep_add_proto(TARGET [ROOT DIRECTORY] FILE.proto...)
#
# Creates the library TARGET from the files. Imports and generated headers are relative to ROOT, by default the current source directory:
# ROOT/a/b.proto is imported as "a/b.proto", and included as "a/b.pb.h". List the imported files too, or link TARGET to the library that
# has them, whatever its ROOT is.
function(lockstep_add_proto target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" ROOT "")
  if(TARGET "${target}" OR NOT arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "lockstep_add_proto() takes the name of a new library and .proto files. Link your programs to that library.")
  endif()
  # A build from source has chosen the protoc that belongs to its protobuf. It may be a target.
  get_property(protoc GLOBAL PROPERTY LOCKSTEP_PROTOC)
  if(NOT protoc)
    find_program(LOCKSTEP_PROTOC protoc REQUIRED)
    set(protoc "${LOCKSTEP_PROTOC}")
  endif()
  get_filename_component(root "${arg_ROOT}" ABSOLUTE)
  set(out "${CMAKE_CURRENT_BINARY_DIR}/${target}.lockstep_proto")
  file(MAKE_DIRECTORY "${out}")

  # protoc needs the ROOT of each linked library too. The target's own comes first.
  set(proto_paths "$<LIST:TRANSFORM,$<TARGET_PROPERTY:${target},LOCKSTEP_PROTO_ROOTS>,PREPEND,--proto_path=>")

  set(sources)
  foreach(file IN LISTS arg_UNPARSED_ARGUMENTS)
    get_filename_component(file "${file}" ABSOLUTE)
    file(RELATIVE_PATH name "${root}" "${file}")
    if(name MATCHES "^\\.\\./" OR NOT name MATCHES "\\.proto$" OR NOT EXISTS "${file}")
      message(FATAL_ERROR "lockstep_add_proto(): ${file} is not a .proto file in ${root}. Correct its path, or set ROOT.")
    endif()
    string(REGEX REPLACE "\\.proto$" ".pb" stem "${name}")
    add_custom_command(
      OUTPUT "${out}/${stem}.cc" "${out}/${stem}.h"
      COMMAND "${protoc}" "${proto_paths}" "--cpp_out=${out}" "--dependency_out=${out}/${stem}.d" "${file}"
      COMMAND "${CMAKE_COMMAND}" "-DDEPFILE=${out}/${stem}.d" -P "${CMAKE_CURRENT_FUNCTION_LIST_FILE}"
      DEPENDS "${file}" "${protoc}"
      DEPFILE "${out}/${stem}.d"
      COMMAND_EXPAND_LISTS
      VERBATIM)
    list(APPEND sources "${out}/${stem}.cc" "${out}/${stem}.h")
  endforeach()

  add_library(${target} STATIC ${sources})
  set_target_properties(${target} PROPERTIES TRANSITIVE_COMPILE_PROPERTIES LOCKSTEP_PROTO_ROOTS
    LOCKSTEP_PROTO_ROOTS "${root}" INTERFACE_LOCKSTEP_PROTO_ROOTS "${root}" CXX_SCAN_FOR_MODULES OFF)
  target_compile_options(${target} PRIVATE -w)
  target_include_directories(${target} SYSTEM PUBLIC "${out}")
  # A member finds its service by name, so no code may refer to the file that declares it. From an archive the linker would drop that file.
  target_link_libraries(${target} PUBLIC Lockstep::protobuf INTERFACE $<TARGET_OBJECTS:${target}>)
endfunction()

# As a script, this file escapes the spaces in the paths of DEPFILE, which protoc does not. Each build would otherwise generate the code again.
# protoc writes one path on each line, so a space separates paths only if it is beside a line break or follows the targets' colon.
if(CMAKE_SCRIPT_MODE_FILE STREQUAL CMAKE_CURRENT_LIST_FILE)
  file(READ "${DEPFILE}" rule)
  string(REPLACE " " "\\ " rule "${rule}")
  string(REPLACE "\\ \\\n" " \\\n" rule "${rule}")
  string(REPLACE "\n\\ " "\n " rule "${rule}")
  string(REGEX REPLACE "(\\.pb\\.(h|cc)):\\\\ " "\\1: " rule "${rule}")
  file(WRITE "${DEPFILE}" "${rule}")
endif()
