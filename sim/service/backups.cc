#include "sim/service/backups.h"

#include <memory>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/source.h"
#include "core/service/backup/backup.h"
#include "core/service/backup/backup_file.h"
#include "core/service/server/application.h"
#include "lockstep/encoding.h"
#include "sim/exemptions.h"
#include "sim/features.h"
#include "sim/node/backup/restored_cluster.h"
#include "sim/service/inspection.h"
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

class RestoredTables final : public RestoredRows {
 public:
  RestoredTables(const Definition& definition, const Tables& saved) : definition_(definition), saved_(saved) {}

  void on_row(const sqlite::RowView& row) override { stored_.on_row(row); }

  std::string difference() const override {
    if (!stored_.header()) return "the store has no header";
    Tables expected = saved_;
    const auto accept = [&](const std::string& table, const std::string& key) {
      apply_changes({{table, key, find_row(stored_.rows(), table, key)}}, expected);
    };
    // A timer that was due may have fired. That of a session then closes the session, or is set again.
    for (const auto& [table, rows] : saved_) {
      const lockstep::detail::TableDefinition* const own = find_table(definition_, table);
      if (own != nullptr ? !own->on_timer : table != "$session_timeouts") continue;
      for (const auto& [key, value] : rows) {
        lockstep::Time deadline;
        if (!lockstep::detail::decode(value, deadline) || deadline > stored_.header()->now) continue;
        accept(table, key);
        if (own == nullptr) accept("$sessions", key);
        accept("$deadlines", lockstep::detail::encode(std::tuple(deadline, table, key)));
        const std::optional<std::string> again = find_row(stored_.rows(), table, key);
        if (again && lockstep::detail::decode(*again, deadline))
          accept("$deadlines", lockstep::detail::encode(std::tuple(deadline, table, key)));
      }
    }
    const std::string wrong = stored_.difference(definition_, expected, true);  // the backup was checked for its level
    return wrong.empty() ? wrong : "the store " + wrong;
  }

 private:
  const Definition& definition_;
  const Tables& saved_;
  StoredTables stored_;
};

class ServiceRestoration final : public Restoration {
 public:
  ServiceRestoration(const Workload& workload, const std::string& bytes, Tables saved)
      : workload_(workload), bytes_(bytes), saved_(std::move(saved)) {}

  base::Status restore(const io::World& world, const node::RestoreTarget& target, node::RestoreTimeouts& timeouts) const override {
    base::MemorySource source(bytes_);
    const base::Result<::service::BackupFile> file = ::service::BackupFile::open(source);
    if (!file) return base::fail(file.error());
    const auto rows = [&file](node::RowConsumer& consumer) { return file->visit(consumer); };
    return node::restore_rows(world.disk, world.random, rows, target, timeouts);
  }

  // The handlers of timers, tasks and versions do nothing here, so that the rows stay comparable.
  std::unique_ptr<node::Application> make_application(const io::World& world, const node::Config& config,
                                                      const node::Tuning& tuning) const override {
    std::unique_ptr<lockstep::Service> service = workload_.make_service();
    Definition& definition = lockstep::detail::definition_of(*service);
    definition.authenticator.reset();
    definition.hooks.clear();
    for (lockstep::detail::TableDefinition& table : definition.tables) {
      if (table.on_timer) table.on_timer = [](lockstep::Write& /*at*/, std::string_view /*key*/) {};
    }
    ::service::Options options;
    options.config = config;
    options.tuning.log_segment_bytes = tuning.log_segment_bytes;
    return ::service::make_application(world, std::move(service), std::move(options));
  }

  std::unique_ptr<RestoredRows> make_rows() const override { return std::make_unique<RestoredTables>(workload_.definition(), saved_); }

 private:
  const Workload& workload_;
  const std::string& bytes_;
  const Tables saved_;
};

// Requires: BackupFile::open() accepts the bytes.
base::LogIndex applied_index_of(const std::string& backup) {
  sqlite::SnapshotParser parser;
  parser.feed(backup.substr(::service::kBackupMagic.size() + sizeof(::service::kBackupVersion) + sizeof(std::uint64_t)));
  static_cast<void>(parser.next());
  return parser.header()->applied.index;
}

}  // namespace

void ServiceBackups::on_saved(std::string bytes, std::int64_t /*floor*/, Subject subject) {
  ++count_;
  findings_.exempt(Exemption::backup_may_be_stale);
  Saved saved{std::move(bytes), std::move(subject)};
  const std::string wrong = check(saved);
  if (wrong.empty()) last_ = std::move(saved);
  else findings_.safety(kName, "a backup " + wrong, saved.subject);
}

std::string ServiceBackups::check(Saved& saved) const {
  base::MemorySource source(saved.bytes);
  const base::Result<::service::BackupFile> file = ::service::BackupFile::open(source);
  BackupRows rows;
  const base::Status read = file ? file->visit(rows) : base::Status(base::fail(file.error()));
  if (!read) return "cannot be read: " + read.error().detail;
  if (file->summary().service != oracle_.definition().name) return "names the service " + file->summary().service;
  saved.applied = applied_index_of(saved.bytes);
  const std::optional<Tables> expected = oracle_.rows_at(saved.applied);
  if (!expected) return "ends at entry " + base::to_text(saved.applied) + ", which was never committed";
  return rows.tables.difference(oracle_.definition(), *expected, oracle_.replay().allows_several_garbage_rows());
}

void ServiceBackups::at_end() {
  if (!last_) return;
  findings_.on_feature(Feature::restore);
  const ServiceRestoration backup(workload_, last_->bytes, *oracle_.rows_at(last_->applied));
  const std::string wrong = difference_when_restored(backup, last_->applied.value());
  has_restored_ = wrong.empty();
  if (!has_restored_) findings_.safety(kName, "a backup is unusable: " + wrong, last_->subject);
}

}  // namespace sim::service
