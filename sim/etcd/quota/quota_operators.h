// sim/etcd/quota/quota_operators.h: a run's operators that free space (quota_plan.h), and the alarm oracle.
#pragma once

#include <cstdint>

#include "core/etcd/config.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/quota/alarm_oracle.h"
#include "sim/etcd/quota/quota_operator.h"

namespace sim::etcd {

class QuotaOperators final : public ClientKind {
 public:
  // `config` holds the settings that all members share. All other references must outlive this object.
  QuotaOperators(const Plan& plan, const ::etcd::ServerConfig& config, KvOracle& answers, Findings& findings)
      : plan_(plan),
        answers_(answers),
        oracle_(answers, config.quota_backend_bytes, findings),
        lines_(plan.clients),
        own_compactions_(config.auto_compaction) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override;
  std::optional<Tenant::Waiting> unanswered() const override;
  // Waits until members with auto-compaction have compacted.
  std::optional<Tenant::Waiting> unchanged() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  KvOracle& answers_;
  AlarmOracle oracle_;
  ClientLines<ScheduledQuotaLine> lines_;
  const ::etcd::AutoCompaction own_compactions_;
  std::int64_t revision_ = 1;  // when the faults ended
};

}  // namespace sim::etcd
