# For packages_test.py: .proto files in subdirectories and in two libraries, and a header with the path of one of Lockstep's.
cmake_minimum_required(VERSION 4.4)
project(echo CXX)
find_package(Lockstep 0.1 REQUIRED)

lockstep_add_proto(text_proto ROOT protos protos/types/text.proto)
lockstep_add_proto(echo_proto ROOT protos protos/echo.proto)
target_link_libraries(echo_proto PUBLIC text_proto)

# No code refers to echo.proto, and the program links it only through this library.
add_library(own INTERFACE)
file(CONFIGURE OUTPUT own/io/disk.h CONTENT "constexpr bool kOwnDisk = true;\n")
target_include_directories(own SYSTEM INTERFACE ${CMAKE_CURRENT_BINARY_DIR}/own)
target_link_libraries(own INTERFACE echo_proto)

configure_file(main.cc.in main.cc)
add_executable(echod main.cc)
target_link_libraries(echod PRIVATE Lockstep::service own)
