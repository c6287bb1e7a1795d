// io/real/shortage.h: recognizes and reports temporary shortages of system resources.
#pragma once

#include <cerrno>
#include <string_view>

namespace io::real::inline lockstep_internal {

// Whether the error means a lack of file descriptors, kernel memory, threads or epoll watches. The same call may succeed later.
constexpr bool is_shortage(int error_number) {
  return error_number == EMFILE || error_number == ENFILE || error_number == ENOMEM || error_number == ENOBUFS || error_number == EAGAIN;
}

// Call it when the process cannot get a resource that it needs to start, such as a thread. Prints the resource and the limit to raise on
// stderr, and exits with code 1.
[[noreturn]] void cannot_start_without(std::string_view what, int error_number);

// Works like cannot_start_without(), except on a thread that has called wait_out_shortages(). There it logs a warning and returns after a
// pause, and the caller tries again.
void on_shortage(std::string_view what, int error_number);
// For a thread that must never end the process.
void wait_out_shortages();

}  // namespace io::real
