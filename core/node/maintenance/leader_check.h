// core/node/maintenance/leader_check.h: base class for the periodic checks in which the leader polls all other members to find a corrupt
// one.
//   idle (not the leader) -> waiting -> checking -> waiting …
#pragma once

#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/request/background_task.h"
#include "core/node/request/context.h"

namespace node::inline lockstep_internal {

class LeaderCheck : public BackgroundTask {
 public:
  LeaderCheck(const LeaderCheck&) = delete;
  LeaderCheck& operator=(const LeaderCheck&) = delete;

  void start() final;
  void on_leader(base::MemberId leader) final;
  void on_group() final;
  void stop() final;

 protected:
  // `interval` is the time from the end of one check to the start of the next. Zero disables the check.
  LeaderCheck(Context& context, base::Duration interval);

  // Starts a check, which ends by calling over(). Not called again before that.
  virtual void begin_check() = 0;
  virtual void on_answers(const std::vector<PeerResponse>& answers) = 0;  // to send_to_members()
  // Leadership was lost or the membership changed: silently abandon the current check. May be called when none is running.
  virtual void break_off() = 0;

  // Sends the request to all other members, each with the request timeout.
  void send_to_members(std::string_view path, std::string_view request) { round_.ask(path, request, context_.config.request_timeout()); }
  void over();
  std::size_t group_size() const { return round_.others().size() + 1; }

  Context& context_;
  CorruptAlarm alarm_{context_};

 private:
  void on_round_over(const std::vector<PeerResponse>& answers) { on_answers(answers); }
  void on_timer();
  void pause();

  const base::Duration interval_;
  PeerRound round_;
  bool is_stopped_ = false;
  bool is_leading_ = false;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
