// core/node/request/reconciler.h: gets one idempotent command of a background task into the log.
//
// A proposal can vanish with its leader, and the replica then calls nothing (replica::Proposal). Background tasks leave that wait to this
// class.
//
//   idle -> pending -> idle
//
// Invariant: while a command is pending, the timer is armed and a new leader is awaited. So no wait is endless.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "core/node/config.h"
#include "core/node/request/leadership.h"
#include "core/replica/replica.h"
#include "io/clock.h"

namespace node::inline lockstep_internal {

struct MemberParts;

class Reconciler final : private LeaderWait {
 public:
  // The command's response. After an error it may still take effect; `not_leader` means that its term has ended.
  using Result = base::Result<std::string>;
  // Called once for each command, unless that is cancelled or replaced. It may be called from within the replica, and may propose again.
  using OnEnd = std::function<void(const Result& result)>;

  // The references must be valid while a command is pending.
  Reconciler(io::Clock& clock, const Config& config, replica::Replica& replica, Leadership& leadership, OnEnd on_end)
      : clock_(clock), config_(config), replica_(replica), leadership_(leadership), on_end_(std::move(on_end)) {}
  Reconciler(const MemberParts& parts, OnEnd on_end);
  ~Reconciler() { cancel(); }

  // Both replace a pending command.
  // For a command that stays right: it is repeated after each loss, so it never ends with an error. Cancel it before the replica stops.
  void propose_until_applied(std::string command);
  // Proposes a command that is based on a poll or on the current state, which the caller must check again if the command is lost. It ends
  // with the term, a refusal or the request timeout, and never waits for the next leader. After an error here, nothing is pending.
  // An old cluster (context.h) refuses every command here but the one that raises its level.
  base::Status propose_in_term(std::string_view command);

  bool is_pending() const { return is_pending_; }
  void cancel();

 private:
  struct Attempt final : replica::Proposal {
    explicit Attempt(Reconciler& its_owner) : owner(its_owner) {}
    void on_applied(std::string response) override { owner.end(std::move(response)); }
    void on_refused(const base::Error& error) override { owner.on_refused(error); }
    Reconciler& owner;
  };

  void on_refused(const base::Error& error);
  void abandon_attempts();
  void on_timer();
  void on_new_leader(base::MemberId leader) override;

  void begin_waiting(base::Duration timeout);
  void end(const Result& result);

  io::Clock& clock_;
  const Config& config_;
  replica::Replica& replica_;
  Leadership& leadership_;
  const MemberParts* member_ = nullptr;  // null: the first constructor has made it
  const OnEnd on_end_;
  std::array<Attempt, 3> attempts_{Attempt(*this), Attempt(*this), Attempt(*this)};
  std::size_t attempt_count_ = 0;
  bool is_pending_ = false;
  std::string repeated_;      // the pending command, if it is repeated
  base::Duration timeout_{};  // the timeout of its current attempt
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
