// io/real/signals.h: signals, as inputs of the loop.
#pragma once

#include <csignal>
#include <initializer_list>
#include <map>

#include "io/real/descriptor.h"
#include "io/real/loop.h"

namespace io::real::inline lockstep_internal {

class SignalHandler {
 public:
  // SIGTERM or SIGINT, on a turn. Called again for each further one: an operator may lose patience.
  virtual void on_stop_signal(int signal) = 0;
  // One of the others that were asked for, likewise.
  virtual void on_other_signal(int signal) { static_cast<void>(signal); }

 protected:
  ~SignalHandler() = default;
};

// For the whole process, from any world on: a write to a closed pipe and a file at its size limit are errors of the
// call that met them (SIGPIPE, SIGXFSZ), not deaths.
void ignore_io_signals();

// Whether the action is a function, and not SIG_DFL or SIG_IGN.
bool has_signal_handler(const struct sigaction& action);
// From within a signal handler, calls the handler of `action` with the mask that the kernel would set. Returns false if there is none.
bool call_signal_handler(const struct sigaction& action, int signal, siginfo_t* info, void* context);

// Delivers SIGTERM, SIGINT and `others` to the loop while it exists. One per process, on the thread of the loop.
//
// It uses a signal handler, and blocks nothing. A thread that other code has started may receive the signal, and a child process would
// inherit the mask.
class StopSignals final : private Source {
 public:
  StopSignals(RealLoop& loop, SignalHandler& handler, std::initializer_list<int> others = {});
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  // The signals stay blocked after destruction, even across an exec, and wait for the next StopSignals.
  void keep_blocked() { keeps_blocked_ = true; }

 private:
  void on_ready(std::uint32_t events) override;

  RealLoop& loop_;
  SignalHandler& handler_;
  sigset_t set_;
  SourceId id_;
  Descriptor descriptor_;  // the reading end of a pipe, which has a byte for each signal
  Descriptor writing_end_;
  std::map<int, struct sigaction> earlier_;  // by signal
  int earlier_pipe_ = -1;
  bool keeps_blocked_ = false;
};

}  // namespace io::real
