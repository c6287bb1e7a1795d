// apps/flight/fatal_signals.h: calls a listener before a failed assertion or a fatal signal ends the process.
#pragma once

#include <csignal>
#include <string_view>
#include <vector>

namespace flight::inline lockstep_internal {

class CrashListener {
 public:
  // Called in a signal handler on the thread that crashed. `text` is the failed assertion, or else the name of the signal. Afterwards the
  // process ends as it would without the handler. If this call does not return, the process ends a few seconds later.
  virtual void on_crash(std::string_view text, bool is_from_outside) = 0;

 protected:
  ~CrashListener() = default;
};

// Instances nest, and the listeners are called in the order of their creation. Stack overflows are handled only on the thread that created
// the first one.
class FatalSignals {
 public:
  explicit FatalSignals(CrashListener& listener);
  FatalSignals(const FatalSignals&) = delete;
  FatalSignals& operator=(const FatalSignals&) = delete;
  ~FatalSignals();

  // Puts the listeners before any handler that other code has installed since. Requires: an instance exists.
  static void install_handlers();
  // For a listener: the return address of the signal handler, which precedes the crashed code in a stack trace.
  static const void* signal_frame();

 private:
  static void on_signal(int number, siginfo_t* info, void* context);
  void notify(std::string_view text, bool is_from_outside) const;

  CrashListener& listener_;
  FatalSignals* const outer_;  // null: this one has installed the handlers
  std::vector<char> stack_;
  stack_t stack_before_{};
};

}  // namespace flight
