// sim/etcd/auth/auth_clients.h: a run's clients that act as users or change users and roles (auth_plan.h), and their oracle.
//
// In a run with such clients, every other client has a certificate for the user `root`, so it has all permissions and can ignore
// authentication.
#pragma once

#include <string>

#include "core/etcd/config.h"
#include "sim/etcd/auth/auth_client.h"
#include "sim/etcd/auth/auth_oracle.h"
#include "sim/etcd/lease/lease_oracle.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

class AuthClients final : public ClientKind {
 public:
  // `config` holds the settings that all members share. All other references must outlive this object.
  AuthClients(const Plan& plan, const ::etcd::ServerConfig& config, KvOracle& answers, LeaseOracle& leases, Findings& findings);

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override {
    if (has_any()) oracle_.on_committed(entry, now);
  }
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

  // Whether this run has users, and the name in a client's certificate (empty if the client has no certificate).
  bool has_any() const { return lines_.has_any(); }
  std::string certificate_of(std::uint32_t client) const;
  MemberStates& members() { return oracle_.members(); }

 private:
  const Plan& plan_;
  KvOracle& answers_;
  LeaseOracle& leases_;
  AuthOracle oracle_;
  ClientLines<ScheduledAuthLine> lines_;
};

}  // namespace sim::etcd
