// core/etcd/maintenance/leader_check.h: what the leader asks all other members again and again, to find one that is not as it should be.
//   idle (somebody else leads) -> waiting -> checking -> waiting …
#pragma once

#include <vector>

#include "core/etcd/forwarding/peer_round.h"
#include "core/etcd/maintenance/corrupt_alarm.h"
#include "core/etcd/request/background_task.h"
#include "core/etcd/request/service_context.h"

namespace etcd {

class LeaderCheck : public BackgroundTask, private PeerRoundListener, private io::Timer {
 public:
  LeaderCheck(const LeaderCheck&) = delete;
  LeaderCheck& operator=(const LeaderCheck&) = delete;
  ~LeaderCheck() override;

  void start() final;
  void on_leader(base::MemberId leader) final;
  void on_group() final;
  void stop() final;

 protected:
  // `interval`: from the end of one check to the next; zero: there is none.
  LeaderCheck(ServiceContext& context, base::Duration interval);

  // A check; over() ends it. Not called again before that.
  virtual void begin_check() = 0;
  virtual void on_answers(const std::vector<PeerResponse>& answers) = 0;  // to ask()
  // This member leads no more, or the group is another one. Whatever is under way ends without a word. May come when nothing is.
  virtual void break_off() = 0;

  // All other members, each with the request timeout.
  void ask(std::string_view path, std::string_view request) { round_.ask(path, request, context_.config.request_timeout()); }
  void over();
  std::size_t group_size() const { return round_.others().size() + 1; }

  ServiceContext& context_;
  CorruptAlarm alarm_{context_};

 private:
  void on_round_over(std::vector<PeerResponse> answers) final { on_answers(answers); }
  void on_timer() final;
  void pause();

  const base::Duration interval_;
  PeerRound round_;
  bool is_stopped_ = false;
  bool is_leading_ = false;
};

}  // namespace etcd
