#include "sim/service/oracles/backups.h"

#include <memory>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/source.h"
#include "core/service/backup/backup.h"
#include "core/service/backup/backup_file.h"
#include "core/service/server/application.h"
#include "lockstep/encoding.h"
#include "sim/features.h"
#include "sim/service/oracles/inspection.h"
#include "sim/service/oracles/restored_service.h"
#include "sim/service/scenario/sizes.h"
#include "storage/sqlite/snapshot_format.h"

namespace sim::service::inline lockstep_internal {

namespace {

struct BackupRows final : node::RowConsumer {
  base::Status take(const sqlite::RowView& row) override {
    tables.on_row(row);
    return {};
  }
  StoredTables tables;
};

// Requires: BackupFile::open() accepts the bytes.
base::LogIndex applied_index_of(const std::string& backup) {
  sqlite::SnapshotParser parser;
  parser.feed(backup.substr(::service::kBackupMagic.size() + sizeof(::service::kBackupVersion) + sizeof(std::uint64_t)));
  static_cast<void>(parser.next());
  return parser.header()->applied.index;
}

}  // namespace

// A client that allows a stale backup accepts a member that lags, but no member lags for long after the faults.
std::int64_t ServiceBackups::floor(bool allows_stale) const {
  return static_cast<std::int64_t>(allows_stale ? oracle_.settled_index().value() : oracle_.entries().size());
}

void ServiceBackups::on_saved(std::string bytes, std::int64_t floor, Subject subject) {
  ++count_;
  Saved saved{std::move(bytes), std::move(subject)};
  const std::string wrong = check(saved);
  if (!wrong.empty()) return findings_.safety(kName, "a backup " + wrong, saved.subject);

  if (std::cmp_less(saved.applied.value(), floor)) {
    const std::string entry = "entry " + std::to_string(floor);
    return findings_.safety(kName, "a backup lacks " + entry + ", which was committed before its request", saved.subject);
  }

  // The last backup is of an idle cluster. An earlier one may have due timers, failed work, or half of an upgrade.
  const bool prefers_old_version = plan_.sizes.contains(std::string(kOldVersionSize)) && base::mix64(plan_.seed, 99) % 4 != 0;
  if (chosen_ && prefers_old_version && saved.version == oracle_.definition().version) return;
  if (plan_.scenario != kLifeScenario || base::mix64(plan_.seed, 100 + count_) % count_ == 0) chosen_ = std::move(saved);
}

std::string ServiceBackups::check(Saved& saved) const {
  base::MemorySource source(saved.bytes);
  const base::Result<::service::BackupFile> file = ::service::BackupFile::open(source);
  BackupRows rows;
  const base::Status read = file ? file->visit(rows) : base::Status(base::fail(file.error()));
  if (!read) return "cannot be read: " + read.error().detail;
  if (file->summary().service != oracle_.definition().name) return "names the service " + file->summary().service;
  saved.level = node::to_number(file->summary().level);
  saved.version = file->summary().version;
  saved.applied = applied_index_of(saved.bytes);
  const std::optional<Tables> expected = oracle_.rows_at(saved.applied);
  if (!expected) return "ends at entry " + base::to_text(saved.applied) + ", which was never committed";
  return rows.tables.difference(oracle_.definition(), *expected);
}

void ServiceBackups::at_end() {
  if (!chosen_) return;
  findings_.on_feature(Feature::restore);
  const std::string wrong = fault_when_restored(
      {plan_, workload_, oracle_, chosen_->bytes, chosen_->applied, chosen_->version, chosen_->level, counts_}, findings_);
  if (wrong.empty()) counts_["backups_restored"] = 1;
  else findings_.safety(kName, "a backup is unusable: " + wrong, chosen_->subject);
}

}  // namespace sim::service
