// sim/node/quota/quota_operators.h: a run's operators that free space (quota_plan.h), and the alarm oracle.
#pragma once

#include <cstdint>

#include "sim/node/client/client_kind.h"
#include "sim/node/quota/alarm_oracle.h"
#include "sim/node/quota/quota_operator.h"

namespace sim::inline lockstep_internal {

class QuotaOperators final : public ClientKind {
 public:
  // All references must outlive this object.
  QuotaOperators(const Plan& plan, const AlarmLog& alarms, StoreSpace& space, Findings& findings);

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override;
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  StoreSpace& space_;
  AlarmOracle oracle_;
  ClientLines<ScheduledQuotaLine> lines_;
};

}  // namespace sim
