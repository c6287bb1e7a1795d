// sim/etcd/lease/lessee.h: one simulated client that uses leases: it wants some, keeps them alive, hangs keys on them, and takes locks.
//
// What it does are the lines of lease_plan.h. Renewals go over a stream of their own (renewer.h), to another member perhaps than all other
// requests (caller.h). What it asks in the calm it asks until it is answered.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/world.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/lease/lock_attempt.h"
#include "sim/etcd/lease/renewer.h"
#include "sim/node/client/caller.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

using ScheduledLeaseLine = Scheduled<LeaseLine>;

struct LesseeOptions : ClientSetting {
  base::Duration faults_until{};
};

// What each line was granted, as clients tell each other; nothing: it has not been answered yet. What failed is not there.
using LeaseBook = std::map<OperationName, std::optional<GrantedLease>>;

class Lessee final : private RenewerListener, private LockClient {
 public:
  // `is_finished` becomes true once all that was asked in the calm has been answered. All references outlive it.
  Lessee(const io::World& world, LesseeOptions options, const std::vector<ScheduledLeaseLine>& lines, LeaseBook& book, KvOracle& answers,
         LeaseOracle& oracle, bool& is_finished);
  void start() { go_on(); }

 private:
  void on_timer() { go_on(); }
  void on_renewed(const OperationName& lease, base::Duration asked) override;
  void on_lost(const OperationName& lease) override;
  void ask_kv(const KvOperation& operation, Caller::Then then) override;
  Caller& caller() override { return caller_; }
  void expect_value(const std::string& value) override { answers_.expect_value(value); }
  std::optional<base::Instant> good_until(const OperationName& lease) const override { return renewer_.good_until(lease); }
  void on_lock_over(const OperationName& lease, bool had) override;

  void go_on();
  void do_line(const ScheduledLeaseLine& scheduled);
  void do_with(const ScheduledLeaseLine& scheduled, const GrantedLease& lease);
  void grant(const ScheduledLeaseLine& scheduled);
  void put(const ScheduledLeaseLine& scheduled, const GrantedLease& lease);
  void look(const ScheduledLeaseLine& scheduled, const GrantedLease& lease);
  void list(const ScheduledLeaseLine& scheduled);
  void revoke(const ScheduledLeaseLine& scheduled, const GrantedLease& lease);
  template <typename Response, typename Request, typename Judge>
  void ask(const ScheduledLeaseLine& scheduled, LeaseAsked what, std::int64_t lease, const Request& request, Judge judge);
  void on_error(const ScheduledLeaseLine& scheduled, const rpc::Status& status);
  void do_soon(const ScheduledLeaseLine& scheduled);
  void finish(std::uint32_t line, OperationEnd end, const std::string& how);

  OperationName name_of(const ScheduledLeaseLine& scheduled) const { return {options_.client, scheduled.number}; }
  bool is_of_calm(const ScheduledLeaseLine& scheduled) const { return scheduled.at >= options_.faults_until; }
  base::Duration now() const { return world_.clock.now().since_start(); }

  const io::World& world_;
  const LesseeOptions options_;
  LeaseBook& book_;
  KvOracle& answers_;
  LeaseOracle& oracle_;
  bool& is_finished_;

  std::deque<ScheduledLeaseLine> lines_;              // by time
  std::vector<ScheduledLeaseLine> waiting_;           // for their leases to be granted, or to be asked again
  std::set<std::uint32_t> owed_;                      // lines of the calm that are not answered
  std::map<OperationName, ScheduledLeaseLine> wishes_;  // what it has asked for
  std::map<OperationName, ScheduledLeaseLine> keeping_;  // leases that were not renewed yet
  std::list<LockAttempt> locks_;
  std::uint32_t requests_ = 0;  // about keys and values
  bool has_seen_calm_ = false;
  Caller caller_;
  Renewer renewer_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace sim::etcd
