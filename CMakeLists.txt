# For another project's FetchContent or add_subdirectory() (docs/operating/install.md). Lockstep itself is built with Meson, and this file
# lists no sources: apps/packages/cmake/LockstepSource.cmake says how it runs Meson.
cmake_minimum_required(VERSION 4.4)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  message(FATAL_ERROR "This file is for projects that use Lockstep. To build Lockstep itself, run ./run --build or Meson.")
endif()
file(STRINGS VERSION version)
project(Lockstep VERSION ${version} LANGUAGES CXX)
include(apps/packages/cmake/LockstepSource.cmake)
