// sim/node/metrics/metrics_clients.h: a run's clients that read the members' HTTP endpoints (metrics_plan.h), and their oracles.
#pragma once

#include "sim/node/client/client_kind.h"
#include "sim/node/metrics/endpoint_oracle.h"
#include "sim/node/metrics/endpoint_reader.h"
#include "sim/node/metrics/metrics_oracle.h"
#include "sim/node/metrics/metrics_plan.h"

namespace sim::inline lockstep_internal {

class MetricsClients final : public ParsingClientKind<MetricsLine>, private EndpointChecker {
 public:
  // All references must outlive this object.
  MetricsClients(const Plan& plan, const AlarmLog& alarms, const ApplicationPages& own, const Roster& roster, Findings& findings)
      : ParsingClientKind(plan, parse_metrics_line),
        has_repairs_(self_repair_of(plan) > 0),
        own_(own),
        findings_(findings),
        oracle_(own, findings),
        others_(alarms, own, roster, findings) {}

  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration /*now*/) override {
    oracle_.on_committed(entry.id.index);
    others_.on_committed(entry.id.index);
  }
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;
  void on_started(std::uint32_t machine) override { oracle_.on_started(machine); }

 private:
  std::uint64_t life(std::uint32_t machine) const override { return oracle_.life(machine); }
  void on_page(const EndpointResponse& answer, const Subject& subject) override;

  const bool has_repairs_;
  const ApplicationPages& own_;
  Findings& findings_;
  MetricsOracle oracle_;
  EndpointOracle others_;
};

}  // namespace sim
