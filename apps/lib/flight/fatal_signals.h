// apps/lib/flight/fatal_signals.h: calls a listener before a failed assertion or a fatal signal ends the process.
//
// Other code may handle such a signal and go on, as the JVM and WebAssembly runtimes do. So a handler that was installed earlier gets the
// signal first, and one that is installed later is never replaced.
//
// Invariant: once a listener's on_crash() has been called, its thread never returns to the code that crashed.
#pragma once

#include <array>
#include <csignal>
#include <memory>
#include <optional>
#include <string_view>

namespace flight::inline lockstep_internal {

class CrashListener {
 public:
  // Called in a signal handler on the thread that crashed. `text` is the failed assertion, or else the name of the signal. Afterwards the
  // process ends by the signal. If this call does not return, the process ends a few seconds later.
  virtual void on_crash(std::string_view text, bool is_from_outside) = 0;
  // Is called like on_crash(), but before a previously installed handler gets a signal of this process. That handler may resume the thread,
  // or end the process itself. FatalSignals::signal_frame() explains `frame`.
  virtual void on_possible_crash(std::string_view /*signal*/, const void* /*frame*/) {}

 protected:
  ~CrashListener() = default;
};

// Lets signal handlers run on its thread after a stack overflow.
class SignalStack {
 public:
  SignalStack();
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;
  ~SignalStack();

 private:
  using Bytes = std::array<char, 256U << 10U>;
  const std::unique_ptr<Bytes> bytes_{new Bytes};  // not initialized, so they need no memory until a signal comes
  stack_t before_{};
};

// Instances nest, and the listeners are called in the order of their creation. The first one gives its thread a SignalStack.
class FatalSignals {
 public:
  explicit FatalSignals(CrashListener& listener);
  FatalSignals(const FatalSignals&) = delete;
  FatalSignals& operator=(const FatalSignals&) = delete;
  ~FatalSignals();

  // From now on the listeners do not hear of a crash in the child of a fork(), whose parent lives on.
  static void ignore_children();
  // Reports a crash that has no signal: it calls the listeners, and ends the process by SIGABRT. It returns only in a child that is
  // ignored.
  static void crash(std::string_view text);
  // Gives a listener the return address of the signal handler, which precedes the crashed code in a stack trace.
  static const void* signal_frame();

 private:
  static void on_signal(int number, siginfo_t* info, void* context);
  static void report(std::string_view text, bool is_from_outside, const void* frame);
  void notify(std::string_view text, bool is_from_outside) const;

  CrashListener& listener_;
  FatalSignals* const outer_;  // null: this one has installed the handlers
  std::optional<SignalStack> stack_;
};

}  // namespace flight
