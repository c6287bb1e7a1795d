// sim/etcd/backup/backup_clients.h: a run's clients that save backups (backup_plan.h), and the oracle that checks the backups.
#pragma once

#include "sim/etcd/backup/backup_oracle.h"
#include "sim/etcd/backup/backup_plan.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd {

class BackupClients final : public ClientKind {
 public:
  // All references must outlive this object.
  BackupClients(const Plan& plan, const KvOracle& answers, StaleReads stale, Findings& findings)
      : plan_(plan), oracle_(answers, stale, findings), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration /*now*/) override {
    if (lines_.has_any()) oracle_.on_committed(entry);
  }
  void at_end(base::Duration /*now*/) override { oracle_.at_end(); }
  std::optional<Tenant::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  BackupOracle oracle_;
  ClientLines<SaveLine> lines_;
};

}  // namespace sim::etcd
