// sim/etcd/auth/auth_clients.h: the clients of a run that are somebody, and those who change users and roles (auth_plan.h), with the oracle that judges
// them.
//
// Where there are any, everybody else is the user `root` by his certificate, so he may do everything and needs to know nothing of this.
#pragma once

#include <string>

#include "core/etcd/config.h"
#include "sim/etcd/auth/auth_client.h"
#include "sim/etcd/auth/auth_oracle.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/lease/lease_oracle.h"

namespace sim::etcd {

class AuthClients final : public ClientKind {
 public:
  // `config` is what all members have in common. All references but that one outlive it.
  AuthClients(const Plan& plan, const ::etcd::ServerConfig& config, KvOracle& answers, LeaseOracle& leases, Findings& findings);

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override {
    if (has_any()) oracle_.on_committed(entry, now);
  }
  std::optional<Tenant::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

  // Whether there are users in this run, and then what a client's certificate says; empty: he shows none.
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
