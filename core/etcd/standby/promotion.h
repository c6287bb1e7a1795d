// core/etcd/standby/promotion.h: the client's side of `lockstep promote`, on any world.
//
// It only requests phases, and polls the standby's state. The standby's leader does the work, so another run can take over at any point.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/etcd/standby/connection.h"
#include "core/etcd/state/standby.h"

namespace etcd::inline lockstep_internal {

struct PromotionOptions {
  enum class Goal : std::uint8_t { promote, force, abort };
  Goal goal = Goal::promote;
  std::vector<io::Address> endpoints;  // the standby's endpoints; at least one
  std::string user;
  std::string password;
  base::Duration timeout = std::chrono::minutes(1);  // for each phase
  bool skips_wait = false;
  std::int64_t bump = 1'000'000'000;
};

class PromotionListener {
 public:
  virtual void on_progress(const std::string& sentence) = 0;
  // The clients must leave the source now. Promotion::on_switched() or abort() follows, now or later.
  virtual void switch_clients() = 0;
  // The state in which the goal was reached. After Code::outcome_unknown the source may still be fenced.
  virtual void on_end(const base::Result<standby::State>& result) = 0;

 protected:
  ~PromotionListener() = default;
};

class Promotion final {
 public:
  Promotion(const io::World& world, PromotionOptions options, PromotionListener& listener);

  void on_switched() { switch_ = Switch::done; }
  // Aborts the promotion, unless it is too late for that.
  void abort(const std::string& reason);

 private:
  enum class Switch : std::uint8_t { due, running, done };

  void on_timer();
  void request(standby::Phase phase);
  void on_error(const rpc::Status& status);
  void on_state(const standby::State& state);
  void note_phase();
  void advance();
  void on_timeout();
  void poll_later(base::Duration time = std::chrono::milliseconds(10)) { world_.clock.arm(timer_, world_.clock.now() + time); }
  void end(const base::Result<standby::State>& result);

  const io::World& world_;
  const PromotionOptions options_;
  PromotionListener& listener_;
  std::optional<Connection> standby_;
  std::size_t endpoint_ = 0;
  std::string error_;  // the error of the last request
  standby::State state_;
  std::uint64_t fence_ = 0;  // the fence of the promotion that this run drives; 0 until the first response
  base::Instant deadline_;
  Switch switch_ = Switch::due;
  bool has_requested_fence_ = false;
  std::optional<std::string> abort_reason_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
