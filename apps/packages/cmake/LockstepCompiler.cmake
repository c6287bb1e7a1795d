# Sets `result` to a sentence for the user if the project's compiler is too old, and otherwise to an empty string.
function(_lockstep_check_compiler result)
  set(${result} "" PARENT_SCOPE)
  set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
  try_compile(is_supported SOURCES "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/check_compiler.cc" NO_CACHE)
  if(NOT is_supported)
    set(${result} "Lockstep needs GCC 16, or Clang 22 with the libstdc++ of GCC 16; docs/operating/install.md says how to get them."
      PARENT_SCOPE)
  endif()
endfunction()
