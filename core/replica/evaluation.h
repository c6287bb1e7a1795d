// core/replica/evaluation.h: passes a leader's queued commands through its Evaluator, and appends what that makes of them.
//
// A command that takes long would cost this leader its term, and the next leader likewise. So the leader announces a pause first:
//
//   no pause -> announcing -> allowed -> no pause
//                  |             '-- until a whole tick has passed in which no command has needed it
//                  '-- a short wait, in which the heartbeats leave the process
#pragma once

#include <cstdint>

#include "core/replica/driver.h"
#include "core/replica/evaluator.h"
#include "core/replica/proposals.h"
#include "core/replica/rate_limiter.h"
#include "io/clock.h"

namespace replica::inline lockstep_internal {

class Evaluation {
 public:
  // All references outlive it.
  Evaluation(Driver& driver, Evaluator& evaluator, Proposals& proposals) : driver_(driver), evaluator_(evaluator), proposals_(proposals) {
    evaluator.on_ready = [this] { on_applied(); };
  }
  Evaluation(const Evaluation&) = delete;
  Evaluation& operator=(const Evaluation&) = delete;
  ~Evaluation() { stop(); }

  // Appends commands for one slice, within `allowance`, and returns how much it has appended. Requires: has_commands() && may_append().
  Rate append_slice(const Rate& allowance);
  bool has_commands() const { return !proposals_.are_all_held() || (may_release_ && proposals_.has_held()); }
  // Whether a slice could append anything now. If not, it reports the reason, and the end of that wait wakes the replica.
  bool may_append() const;
  // The last slice has ended before the queue did. The rest has waited for its group commit already.
  bool is_cut_short() const { return is_cut_short_; }

  // After each of these, the evaluator gets the commands that it has held again.
  void on_applied();
  void on_tick();
  void stop();

 private:
  std::uint64_t room_bytes() const;
  void announce(base::Duration pause);
  // Nothing is evaluated for a short time, in which the followers hear from this leader.
  void let_messages_leave();

  Driver& driver_;
  Evaluator& evaluator_;
  Proposals& proposals_;
  bool may_release_ = false;   // an entry was applied, or a tick has passed, since the held commands were last offered
  bool is_searching_ = false;  // the last slice has only held commands, and has not reached the end of the queue
  bool is_cut_short_ = false;
  bool has_needed_pause_ = false;  // since the last tick
  io::Timer announcing_{[this] { driver_.wake(); }};
};

}  // namespace replica
