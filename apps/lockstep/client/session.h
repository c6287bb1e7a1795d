// apps/lockstep/client/session.h: what every run has: connections to one server, what it cost, and an end.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/lockstep/bench/run.h"
#include "core/rpc/client.h"

namespace lockstep {

// The loop's clock stands still within a turn. What a client sees does not, so latency is read from the machine's.
using BenchClock = std::chrono::steady_clock;

// Whoever sends something.
class SessionListener {
 public:
  virtual void on_all_connected() = 0;  // and logged in
  // Nothing was noted for as long as the session waits. One that neither fails nor ends now waits on.
  virtual void on_stall() = 0;
  // After log_in(): what was refused may be sent once more.
  virtual void on_new_token() {}

 protected:
  ~SessionListener() = default;
};

class BenchSession final : private rpc::ChannelListener, private io::Completion {
 public:
  BenchSession(BenchWorld& world, const io::Address& address, int pid, base::Duration stall_timeout, SessionListener& listener);
  BenchSession(const BenchSession&) = delete;
  BenchSession& operator=(const BenchSession&) = delete;

  // One more. Open calls must outlive the session.
  rpc::Channel& connect();

  // How to make a call.
  const rpc::CallOptions& call_options() const { return bench_.login().options(); }
  // A call with this status is worth another try, with another token.
  bool is_stale(const rpc::Status& status) const { return bench_.login().is_stale(status); }
  void log_in();

  // Until the end, which an operator who interrupts is too. An error is that of the first fail().
  base::Status perform();
  void finish() { is_over_ = true; }
  void fail(base::Code code, std::string why);
  bool is_over() const { return is_over_; }
  // The server has said something.
  void note_progress() { ++progress_; }

  // Costs count from here.
  void begin();
  RunCosts costs() const;
  // When operation `number` is due: by plan, or now without a rate.
  BenchClock::time_point due(std::uint64_t number, double rate, BenchClock::time_point now) const;
  BenchClock::time_point begun_at() const { return begun_at_; }

 private:
  void on_connected() override;
  void on_disconnected(const base::Error& why) override;
  void on_timer();
  void complete(base::Status logged_in) override;
  void watch_for_stalls();

  BenchWorld& bench_;
  const io::Address address_;
  const int pid_;
  const base::Duration stall_timeout_;
  SessionListener& listener_;
  LoginCall login_;
  bool has_begun_ = false;  // the listener knows that all are connected
  std::vector<std::unique_ptr<rpc::Channel>> channels_;
  std::size_t connected_ = 0;  // invariant: connected_ <= channels_.size()
  std::uint64_t progress_ = 0;
  std::uint64_t progress_at_look_ = 0;
  bool is_over_ = false;
  std::optional<base::Error> failure_;
  BenchClock::time_point begun_at_;
  double client_cpu_at_begin_ = 0;
  double server_cpu_at_begin_ = 0;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace lockstep
