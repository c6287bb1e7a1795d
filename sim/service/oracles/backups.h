// sim/service/oracles/backups.h: checks a service's backups.
//
// A backup holds exactly the reference's rows at its log index, and every entry that was committed before its request. Members that are
// restored from one must go on from there (restored_service.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "sim/node/backup/saver.h"
#include "sim/service/model/workload.h"
#include "sim/service/oracles/oracle.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class ServiceBackups final : public BackupChecker {
 public:
  // All references outlive it.
  ServiceBackups(const Plan& plan, const Workload& workload, const ServiceOracle& oracle, Findings& findings)
      : plan_(plan), workload_(workload), oracle_(oracle), findings_(findings) {}

  std::int64_t floor(bool allows_stale) const override;
  bool is_of_etcd() const override { return false; }
  void on_saved(std::string bytes, std::int64_t floor, Subject subject) override;
  void at_end() override;
  std::uint64_t count() const override { return count_; }
  const Counts& counts() const { return counts_; }

 private:
  struct Saved {
    std::string bytes;
    Subject subject;
    base::LogIndex applied = {};
    std::uint64_t version = 0;
    std::uint32_t level = 0;
  };

  // Returns what is wrong, or an empty string. Sets `applied`.
  std::string check(Saved& saved) const;

  const Plan& plan_;
  const Workload& workload_;
  const ServiceOracle& oracle_;
  Findings& findings_;
  std::uint64_t count_ = 0;
  std::optional<Saved> chosen_;
  Counts counts_;
};

}  // namespace sim::service
