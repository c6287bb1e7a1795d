// sim/node/quota/quota_operator.h: an operator that frees space and disarms NOSPACE alarms (quota_plan.h).
//
// During the faults it tries each step once. In the recovery phase it retries each step until it succeeds, and handles any remaining or new
// alarm until the run ends.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sim/node/client/caller.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/quota/alarm_oracle.h"
#include "sim/node/quota/quota_plan.h"

namespace sim::inline lockstep_internal {

struct ScheduledQuotaLine {
  std::uint32_t number = 0;
  base::Duration at{};
  QuotaVerb verb = QuotaVerb::make;
};

// What the quota means to an application.
class StoreSpace {
 public:
  // Called once for each entry, after the application's model has replayed it.
  virtual StoreGrowth growth_of(const base::Entry& entry) = 0;
  // Whether an operator can compact and defragment. If not, it only handles the alarms.
  virtual bool keeps_history() const { return false; }
  // Requires: keeps_history().
  // NOLINTNEXTLINE(performance-unnecessary-value-param): an override keeps the callback
  virtual void compact(Caller& /*caller*/, OperationName /*name*/, Caller::Then /*then*/) {}

 protected:
  ~StoreSpace() = default;
};

struct QuotaOracles {
  StoreSpace& space;
  AlarmOracle& alarms;
};

class QuotaOperator final {
 public:
  // Sets `is_finished` once all lines of the recovery phase are done. All references must outlive the operator.
  QuotaOperator(const io::World& world, ClientSetting setting, base::Duration faults_until, const std::vector<ScheduledQuotaLine>& lines,
                QuotaOracles judges, bool& is_finished);
  void start() { run_next_step(); }

 private:
  enum class Step : std::uint8_t { compact, defragment, list, disarm, look, raise };
  struct Act {
    Step step;
    std::uint32_t server = 0;  // for defragment
    ModelAlarm alarm{};        // for disarm
    bool is_repeated = false;  // likewise
  };

  void on_timer() { run_next_step(); }
  void run_next_step();
  void plan_acts(QuotaVerb verb);
  void plan_at_each_member(Step step);
  void do_act(const Act& act);
  void compact();
  void list();
  void disarm(const ModelAlarm& alarm, bool is_repeated);
  void list_alarms_on(std::uint32_t server);
  void raise();
  void done(const rpc::Status& status);
  bool is_recovery_phase() const { return world_.clock.now() >= base::Instant(faults_until_); }

  const io::World& world_;
  const ClientSetting setting_;
  const base::Duration faults_until_;
  QuotaOracles oracles_;
  bool& is_finished_;
  std::deque<ScheduledQuotaLine> lines_;  // by time
  std::deque<Act> acts_;                  // the steps of the current line
  bool is_asking_ = false;
  bool is_on_line_ = false;
  bool has_freed_space_ = false;  // it has freed space for alarms that it found, and has yet to disarm them
  std::uint32_t requests_ = 0;
  base::Instant next_at_;
  Caller caller_;
  std::vector<std::unique_ptr<Caller>> members_;  // one caller per member
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sim
