// sim/node/members/operators.h: a run's clients that change the membership (change.h), and the oracle for member lists.
#pragma once

#include "core/raft/configuration.h"
#include "sim/node/client/client_kind.h"
#include "sim/node/members/member_oracle.h"
#include "sim/node/members/operator.h"
#include "sim/node/members/roster.h"

namespace sim::inline lockstep_internal {

class Operators final : public ClientKind {
 public:
  // `founded` is the run's initial configuration. All other references must outlive this object.
  Operators(const Plan& plan, const raft::Configuration& founded, Roster& roster, Findings& findings)
      : plan_(plan), roster_(roster), oracle_(founded, findings), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override;
  void at_end(base::Duration /*now*/) override { oracle_.at_end(); }
  std::optional<SystemUnderTest::Waiting> unchanged() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  Roster& roster_;
  MemberOracle oracle_;
  OperatorCounts counts_{};
  ClientLines<ScheduledChange> lines_;
};

}  // namespace sim
