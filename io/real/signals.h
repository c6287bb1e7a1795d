// io/real/signals.h: signals, as inputs of the loop.
#pragma once

#include <csignal>
#include <initializer_list>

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

// Takes SIGTERM, SIGINT and `others` from the calling thread while it exists. One per process, on the thread of the loop;
// helper threads have every signal blocked (thread.h), so nobody else can get them.
class StopSignals final : private Source {
 public:
  StopSignals(RealLoop& loop, SignalHandler& handler, std::initializer_list<int> others = {});
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  // The signals stay blocked after destruction, even across an exec, and wait for the next StopSignals.
  void keep_blocked() { sigemptyset(&set_); }

 private:
  void on_ready(std::uint32_t events) override;

  RealLoop& loop_;
  SignalHandler& handler_;
  sigset_t set_;
  SourceId id_;
  Descriptor descriptor_;
};

}  // namespace io::real
