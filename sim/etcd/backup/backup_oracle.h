// sim/etcd/backup/backup_oracle.h: checks that a backup holds exactly the state of the log at the backup's applied index.
//
// That state consists of the keys with their uncompacted history, leases, users, roles, alarms and members. The oracle reads the file as
// etcd's tools do, and also checks what `lockstep snapshot status` and `hashkv` report for it. Compacted rows may remain only if the file
// marks the compaction as unfinished. Members that are restored from the last backup must serve, and hold the same state
// (restored_etcd.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/etcd/restore/backup_file.h"
#include "sim/etcd/backup/backup_log.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/backup/saver.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

class BackupOracle final : public BackupChecker {
 public:
  // `stale`: whether a member may lack a write that another has acknowledged. `answers` must replay each entry before this oracle sees it.
  BackupOracle(const KvOracle& answers, StaleReads stale, Findings& findings) : answers_(answers), stale_(stale), findings_(findings) {}

  // The last backup is also restored under a running archiver.
  void restore_twice() { restores_twice_ = true; }

  void on_committed(const base::Entry& entry) override { log_.on_committed(entry, answers_.newest_refusal().has_value()); }

  // The lowest revision that a backup requested now may have. The client passes it to on_saved().
  std::int64_t floor(bool allows_stale) const override {
    return allows_stale && stale_ != StaleReads::nothing ? 0 : answers_.revealed_revision();
  }
  bool is_of_etcd() const override { return true; }
  void on_saved(std::string bytes, std::int64_t floor, Subject subject) override;
  void at_end() override;

  std::uint64_t count() const override { return count_; }

 private:
  struct Restorable {
    std::string pages;
    base::LogIndex applied;
    Subject subject;
  };

  // Returns an empty string if the backup is correct, and keeps it in `last_`.
  std::string difference(std::string bytes, std::int64_t floor);
  std::string difference_in_rows(const ::etcd::BackupFile& file, base::LogIndex applied, std::int64_t floor) const;
  std::string difference_in_hash(const ::etcd::BackupFile& file, base::LogIndex applied) const;
  std::string difference_in_users(const ::etcd::BackupFile& file, base::LogIndex applied) const;
  std::string difference_in_group(const ::etcd::BackupFile& file, base::LogIndex applied) const;

  const KvOracle& answers_;
  const StaleReads stale_;
  Findings& findings_;
  bool restores_twice_ = false;
  BackupLog log_;
  std::uint64_t count_ = 0;
  std::optional<Restorable> last_;
};

}  // namespace sim::etcd
