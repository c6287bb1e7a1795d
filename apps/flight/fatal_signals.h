// apps/flight/fatal_signals.h: lets somebody act before an assertion, or a fault of the processor, ends the process.
#pragma once

#include <csignal>
#include <string_view>
#include <vector>

namespace flight {

class CrashListener {
 public:
  // In a signal handler, on the thread that has crashed. `text` is the assertion, or else the name of the signal. The process then ends as
  // it would have, and a few seconds later even if this has not returned.
  virtual void on_crash(std::string_view text, bool is_from_outside) = 0;

 protected:
  ~CrashListener() = default;
};

// One in a process at a time. The thread that makes it is also heard when its stack overflows.
class FatalSignals {
 public:
  explicit FatalSignals(CrashListener& listener);
  FatalSignals(const FatalSignals&) = delete;
  FatalSignals& operator=(const FatalSignals&) = delete;
  ~FatalSignals();

 private:
  std::vector<char> stack_;
  stack_t stack_before_{};
};

}  // namespace flight
