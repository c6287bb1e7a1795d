#include "core/etcd/import/directory_switch.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/node/lineage/record.h"
#include "core/node/restore/restore.h"
#include "core/node/server/options.h"
#include "core/peer/seen_peers.h"
#include "storage/sqlite/directory.h"
#include "storage/wal/create.h"
#include "storage/wal/format.h"

namespace etcd::inline lockstep_internal {

namespace {

// etcd does not start a member on a data directory that has this name (apps/lib/hosting/directory/markers.h).
constexpr std::string_view kGuard = "proxy";
constexpr std::string_view kGuardText =
    "lockstepd is importing etcd's data, or was interrupted. Start lockstepd: it first undoes an interrupted import.\n";
constexpr std::string_view kMemberText =
    "lockstepd has imported etcd's data, and keeps etcd's files in before-import. This file keeps etcd from starting an empty cluster here.\n"
    "docs/replace-etcd/migrating.md describes the way back to etcd.\n";

std::string path_in(std::string_view directory, std::string_view name) { return std::string(directory).append("/").append(name); }

// A sequence of disk calls that ends at the first error.
class DiskSteps {
 public:
  DiskSteps(io::Disk& disk, base::Status& status) : disk_(disk), status_(status) {}

  bool has(std::string_view path) {
    return value_of<bool>([&] { return disk_.exists(path); });
  }
  // A missing directory is empty.
  std::vector<std::string> list(std::string_view directory) {
    return has(directory) ? value_of<std::vector<std::string>>([&] { return disk_.list(directory); }) : std::vector<std::string>();
  }
  void create_directory(std::string_view path) {
    run([&] { return disk_.create_directory(path); });
  }
  void rename(std::string_view from, std::string_view to) {
    run([&] { return disk_.rename(from, to); });
  }
  void sync(std::string_view directory) {
    run([&] { return disk_.sync_directory(directory); });
  }
  void remove(std::string_view path) {
    if (has(path)) run([&] { return disk_.remove(path); });
  }
  // Only the file's name matters, so its text is not synced.
  void write(std::string_view path, std::string_view text) {
    const auto file = value_of<std::unique_ptr<io::PageFile>>([&] { return disk_.open_page_file(path, io::Open::create); });
    if (!text.empty()) run([&] { return file->write(0, base::as_bytes(text)); });
  }
  template <typename Call>
  void run(const Call& call) {
    if (status_) status_ = call();
  }

 private:
  template <typename Value, typename Call>
  Value value_of(const Call& call) {
    if (!status_) return {};
    base::Result<Value> result = call();
    if (result) return std::move(*result);
    status_ = base::fail(result.error());
    return {};
  }

  io::Disk& disk_;
  base::Status& status_;
};

void move_all(DiskSteps& steps, const std::string& from, const std::string& to) {
  for (const std::string& name : steps.list(from)) steps.rename(path_in(from, name), path_in(to, name));
  steps.sync(to);
  steps.sync(from);
}

// Only the source brings data. Any other member must lose every election until it has the source's log.
void check_first_log(const wal::State& log, const ImportSource& source) {
  ASSERT(log.store_mark.generation == node::kRestoredGeneration);
  ASSERT(log.store_mark.applied == log.start.last_dropped.index);
  if (log.identity.member == source.member) ASSERT(log.start.last_dropped.term > source.last.term);
  else ASSERT(log.last() == base::EntryId());
}

}  // namespace

base::Status undo_unfinished_import(const ImportDisks& disks, const ServerConfig& config) {
  base::Status status;
  DiskSteps data(disks.data, status);
  DiskSteps wal(disks.wal, status);
  if (!data.has(kUnfinishedImport)) return status;

  for (const std::string& name : wal.list(disks.own_wal)) {
    if (wal::parse_file_name(name)) wal.remove(path_in(disks.own_wal, name));
  }
  if (disks.own_wal == disks.etcd_wal) {
    const std::string kept = path_in(disks.own_wal, kWalBeforeImport);
    if (wal.has(kept)) move_all(wal, kept, disks.own_wal);
    wal.remove(kept);
    wal.sync(disks.own_wal);
  } else {
    wal.remove(disks.own_wal);
  }
  data.run([&] {
    return sqlite::remove_generation(disks.data, node::store_options(config.tuning).directory_prefix, node::kRestoredGeneration);
  });

  // `member` may be a relative symbolic link, which leads nowhere after the move. So only the listing shows it.
  const std::vector<std::string> kept_names = data.list(kUnfinishedImport);
  if (std::find(kept_names.begin(), kept_names.end(), kEtcdMemberDirectory) != kept_names.end()) {
    data.write(kGuard, {});
    data.sync("");
    data.remove(kEtcdMemberDirectory);  // the marker; fails for a directory with files
    data.sync("");
    data.rename(path_in(kUnfinishedImport, kEtcdMemberDirectory), kEtcdMemberDirectory);
  }
  data.sync(kUnfinishedImport);
  data.sync("");
  data.remove(kGuard);
  for (const std::string& name : kept_names) {
    if (name != kEtcdMemberDirectory) data.remove(path_in(kUnfinishedImport, name));  // the record
  }
  data.sync("");
  data.remove(kUnfinishedImport);
  data.sync("");
  return status;
}

base::Status check_only_etcd_data(const ImportDisks& disks, const ServerConfig& config) {
  base::Status status;
  DiskSteps data(disks.data, status);
  DiskSteps wal(disks.wal, status);
  std::string ours;
  for (const std::string& name : data.list("")) {
    const bool is_wal = name == "wal" && disks.own_wal != disks.etcd_wal;
    if (is_wal || name == kBeforeImport || name == peer::SeenPeers::kDirectory || name == node::kLineageDirectory ||
        name.starts_with(node::store_options(config.tuning).directory_prefix))
      ours += ", " + name;
  }
  for (const std::string& name : wal.list(disks.etcd_wal)) {
    if (wal::parse_file_name(name)) ours += ", " + name + " in --wal-dir";
  }
  if (!status || ours.empty()) return status;
  return base::fail(base::Code::invalid, "\"member\" looks like etcd's own data, but lockstepd's files lie beside it (" + ours.substr(2) +
                                             "). Either may have writes that the other lacks; move the outdated one elsewhere");
}

base::Status switch_directory(const ImportDisks& disks, io::Random& random, const ServerConfig& config, const ImportSource& source,
                              const std::function<base::Result<wal::State>()>& prepare) {
  base::Status status;
  DiskSteps data(disks.data, status);
  DiskSteps wal(disks.wal, status);
  data.create_directory(kUnfinishedImport);
  data.sync("");
  const base::Result<wal::State> log = status ? prepare() : base::fail(status.error());
  if (!log) status = base::fail(log.error());
  if (log) check_first_log(*log, source);
  // With --wal-dir, a start takes a WAL without a store for another member's.
  data.create_directory(sqlite::directory_of(node::store_options(config.tuning).directory_prefix, node::kRestoredGeneration));

  data.write(kGuard, kGuardText);
  data.sync("");
  data.rename(kEtcdMemberDirectory, path_in(kUnfinishedImport, kEtcdMemberDirectory));
  if (log) data.write(path_in(kUnfinishedImport, record_name(log->identity.cluster, source)), {});
  data.sync(kUnfinishedImport);
  data.sync("");
  if (disks.own_wal == disks.etcd_wal) {
    const std::string kept = path_in(disks.own_wal, kWalBeforeImport);
    wal.create_directory(kept);
    wal.sync(disks.own_wal);
    move_all(wal, disks.own_wal, kept);
  }
  wal::Options options = node::log_options(config.tuning);
  options.directory = disks.own_wal;
  wal.run([&] { return wal::create(disks.wal, random, options, *log); });
  data.write(kEtcdMemberDirectory, kMemberText);
  data.sync("");
  data.remove(kGuard);
  data.sync("");

  data.rename(kUnfinishedImport, kBeforeImport);
  data.sync("");
  if (!status) static_cast<void>(undo_unfinished_import(disks, config).has_value());  // or the next start does
  return status;
}

}  // namespace etcd
