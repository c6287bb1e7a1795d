// sim/etcd/quota/quota_operator.h: an operator who makes room (quota_plan.h).
//
// While things go wrong each step is tried once, as somebody would who has other things to do. In the calm it is tried until it is done, and an alarm that
// is still there, or comes again, is dealt with until the end.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/lease/caller.h"
#include "sim/etcd/quota/alarm_oracle.h"
#include "sim/etcd/quota/quota_plan.h"

namespace sim::etcd {

struct ScheduledQuotaLine {
  std::uint32_t number = 0;
  base::Duration at{};
  QuotaVerb verb = QuotaVerb::make;
};

struct QuotaOracles {
  KvOracle& answers;
  AlarmOracle& alarms;
};

class QuotaOperator final : private io::Timer {
 public:
  // `is_finished` becomes true once all that was asked in the calm is done. All references outlive it.
  QuotaOperator(const io::World& world, ClientSetting setting, base::Duration faults_until, const std::vector<ScheduledQuotaLine>& lines,
                QuotaOracles judges, bool& is_finished);
  ~QuotaOperator();
  void start() { go_on(); }

 private:
  enum class Step : std::uint8_t { compact, defragment, list, disarm, look, raise };
  struct Act {
    Step step;
    std::uint32_t server = 0;  // of defragment
    ModelAlarm alarm{};        // of disarm
  };

  void on_timer() override { go_on(); }
  void go_on();
  void plan_acts(QuotaVerb verb);
  void plan_at_each_member(Step step);
  void do_act(const Act& act);
  void compact();
  void list();
  void disarm(const ModelAlarm& alarm);
  void look(std::uint32_t server);
  void raise();
  void done(const rpc::Status& status);
  bool is_calm() const { return world_.clock.now() >= base::Instant(faults_until_); }

  const io::World& world_;
  const ClientSetting setting_;
  const base::Duration faults_until_;
  QuotaOracles judges_;
  bool& is_finished_;
  std::deque<ScheduledQuotaLine> lines_;  // by time
  std::deque<Act> acts_;                  // of the line under way
  bool is_asking_ = false;
  bool is_on_line_ = false;
  bool has_made_room_ = false;  // for alarms that it came upon by itself, and has still to end
  std::uint32_t requests_ = 0;
  base::Instant next_at_;
  Caller caller_;
  std::vector<std::unique_ptr<Caller>> members_;  // each by itself
};

}  // namespace sim::etcd
