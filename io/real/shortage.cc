#include "io/real/shortage.h"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#include "io/real/errors.h"
#include "io/real/log_fatal.h"
#include "io/real/log_target.h"

namespace io::real::inline lockstep_internal {

namespace {

const char* advice(int error_number) {
  switch (error_number) {
    case EMFILE: return "raise the limit on open files (ulimit -n)";
    case ENFILE: return "raise fs.file-max, or stop other processes";
    case ENOSPC: return "raise fs.epoll.max_user_watches, or stop other processes of this user";
    case EAGAIN: return "raise the limits on processes and threads (ulimit -u, TasksMax, pids.max), or stop other processes";
    default: return "free some memory";
  }
}

std::string shortage_text(std::string_view what, int error_number) {
  return "failed to allocate " + std::string(what) + ": " + reason_text(error_number) + "; " + advice(error_number);
}

thread_local bool waits_out_shortages = false;

}  // namespace

void wait_out_shortages() { waits_out_shortages = true; }

void on_shortage(std::string_view what, int error_number) {
  if (!waits_out_shortages) cannot_start_without(what, error_number);
  const std::string error = shortage_text(what, error_number);
  const LogField field{"error", std::string_view(error)};
  log_from_any_thread(Level::warn, "the member waits for a resource of the system", {&field, 1});
  std::this_thread::sleep_for(std::chrono::seconds(1));
}

void cannot_start_without(std::string_view what, int error_number) {
  const std::string error = shortage_text(what, error_number);
  log_fatal("cannot start", error);
  write_to_stderr(std::string(program_invocation_short_name) + ": cannot start: " + error + "\n");
  std::fflush(stdout);
  std::_Exit(EXIT_FAILURE);  // other threads may already be running
}

}  // namespace io::real
