// sim/etcd/checks/version_clients.h: adds cluster version requests (version_plan.h) to the client that reads the members' status.
#pragma once

#include "sim/etcd/checks/check_oracle.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/checks/check_clients.h"

namespace sim::etcd::inline lockstep_internal {

class VersionClients final : public CheckClients {
 public:
  VersionClients(const Plan& plan, const KvOracle& log, const Roster& roster, Findings& findings);

  void on_committed(const base::Entry& entry, base::Duration now) override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  base::Result<bool> is_own(const std::string& line) const override;
  void send_own_request(Caller& caller, const std::string& text, const std::function<void()>& done) override;
  void on_status(const etcdserverpb::StatusResponse& status) override { oracle_.on_status(status); }

  CheckOracle oracle_;
};

}  // namespace sim::etcd
