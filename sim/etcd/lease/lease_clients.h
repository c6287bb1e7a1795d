// sim/etcd/lease/lease_clients.h: a run's clients that use leases and locks (lease_plan.h), and their oracle.
#pragma once

#include "core/etcd/config.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/etcd/lease/lessee.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

class LeaseClients final : public ParsingClientKind<ScheduledLeaseLine> {
 public:
  // `config` holds the settings that all members share. All other references must outlive this object.
  LeaseClients(const Plan& plan, const ::etcd::ServerConfig& config, KvOracle& answers, Findings& findings);

  void use(Machines& machines) override { oracle_.use(machines); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override { oracle_.on_committed(entry, now); }
  void at_end(base::Duration now) override { oracle_.at_end(now); }
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;
  // Other clients that use leases share this oracle.
  LeaseOracle& oracle() { return oracle_; }

 private:
  const Plan& plan_;
  KvOracle& answers_;
  LeaseOracle oracle_;
  LeaseBook book_;
};

}  // namespace sim::etcd
