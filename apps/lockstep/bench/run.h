// apps/lockstep/bench/run.h: one load against one server, once.
//
// Closed loop: each client sends its next operation when it has the answer to the one before. With a rate: operation N is due
// at N / rate whatever the server does, waits for a free client if there is none, and its latency counts from when it was due;
// so a server that stalls cannot hide the operations that would have met the stall (coordinated omission).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "apps/lockstep/bench/figures.h"
#include "apps/lockstep/bench/load.h"
#include "apps/lockstep/client/login.h"
#include "apps/lib/runs/progress_line.h"
#include "core/base/result.h"
#include "io/histogram.h"
#include "io/network.h"
#include "io/real/signals.h"
#include "io/real/tls/settings.h"
#include "io/real/world.h"
#include "io/tls/secure_network.h"
#include "io/with_network.h"

namespace lockstep {

// Where all runs of a benchmark happen. From its construction on a signal does not end the process: whoever is at work stops, and
// what was started is cleared away.
class BenchWorld final : private io::real::SignalHandler {
 public:
  BenchWorld() : real_(none_, {.level = io::Level::error}), signals_(real_.loop(), *this) {}
  // For a command that has files and a log. `directory` outlives it.
  BenchWorld(const io::real::DataDirectory& directory, io::Level level) : real_(directory, {.level = level}), signals_(real_.loop(), *this) {}
  ~BenchWorld() { real_.abandon(); }
  io::real::RealWorld& real() { return real_; }
  // With these files addresses may ask for TLS. Once, before the first run.
  base::Status secure(const io::real::tls::Settings& settings);
  const io::World& world() const { return world_; }
  // As whom all runs ask.
  Login& login() { return login_; }
  bool is_interrupted() const { return is_interrupted_; }
  // The next signal counts again: an operator may lose patience with what follows the first one.
  void forget_interrupt() { is_interrupted_ = false; }

 private:
  void on_stop_signal(int) override { is_interrupted_ = true; }

  const io::real::DataDirectory none_ = io::real::DataDirectory::none();
  io::real::RealWorld real_;
  io::real::StopSignals signals_;
  io::tls::SecureNetwork network_{real_.world()};
  const io::World world_ = io::with_network(real_.world(), network_);
  Login login_;
  bool is_interrupted_ = false;
};

struct RunPlan {
  io::Address address;
  int pid = 0;  // whose CPU is measured; 0: nobody's
  unsigned clients = 1;
  unsigned connections = 1;
  std::uint64_t operations = 0;    // 0: until the time is over
  double seconds = 0;              // 0: until the operations are done
  double rate = 0;                 // 0: closed loop
  std::uint64_t first_number = 0;  // of the load's operations
  std::optional<OperationKind> each_key = {};  // key after key by this, instead of the load's operations
  runs::ProgressLine* progress = nullptr;          // null: nobody wants to see it
};

struct RunCosts {
  double seconds = 0;
  double client_cpu_seconds = 0;
  double server_cpu_seconds = 0;  // 0 without a pid
};

struct RunResult : RunCosts {  // from the first start to the last answer
  io::PreciseHistogram taken;  // of operations that succeeded
  ErrorCounts errors;  // `CODE: message` of those that did not
  AnswerCounts answers;

  std::uint64_t operation_count() const { return taken.count() + error_count(); }
  std::uint64_t error_count() const { return total(errors); }
};

// Errors, after which the figures would mean nothing: a server that cannot be reached or goes away, that answers nothing for half
// a minute, or an operator who interrupts (`unavailable`).
base::Result<RunResult> run_load(BenchWorld& world, Load& load, const RunPlan& plan);

inline double seconds_since(std::chrono::steady_clock::time_point begin) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
}

}  // namespace lockstep
