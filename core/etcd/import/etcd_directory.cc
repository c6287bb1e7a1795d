#include "core/etcd/import/etcd_directory.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/revision_key.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kSnapDirectory = "member/snap";
constexpr std::size_t kNameDigits = 16;
constexpr std::uint64_t kEtcdFileBytesMax = std::uint64_t{2} << 30U;  // limits a WAL file or a snapshot; etcd aims at 64 MB

std::unexpected<base::Error> not_importable(std::string why) { return base::fail(base::Code::invalid, std::move(why)); }

// A WAL file is named by its sequence number and first log index, and a snapshot by its term and log index.
struct NumberedFile {
  std::string path;
  std::uint64_t first = 0;
  base::LogIndex index;
};

// Lists the numbered files with this suffix, in ascending order.
base::Result<std::vector<NumberedFile>> list_numbered(io::Disk& disk, const std::string& directory, std::string_view suffix) {
  const base::Result<std::vector<std::string>> names = disk.list(directory);
  if (!names && names.error().code != base::Code::not_found) return base::fail(names.error());
  std::vector<NumberedFile> files;
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    if (name.size() != 2 * kNameDigits + 1 + suffix.size() || name[kNameDigits] != '-' || !name.ends_with(suffix)) continue;
    const std::optional<std::uint64_t> first = base::parse_number<std::uint64_t>(name.substr(0, kNameDigits), 16);
    const std::optional<std::uint64_t> index = base::parse_number<std::uint64_t>(name.substr(kNameDigits + 1, kNameDigits), 16);
    if (first && index) files.push_back({std::string(directory).append("/").append(name), *first, base::LogIndex(*index)});
  }
  return files;
}

base::Result<std::string> read_whole(io::Disk& disk, const std::string& path) {
  base::Result<DiskFile> file = DiskFile::open(disk, path);
  const base::Result<std::uint64_t> size = file ? file->size() : base::fail(file.error());
  if (!size) return base::fail(size.error());
  if (*size > kEtcdFileBytesMax) return base::fail(base::Code::damaged, "it is larger than any that etcd writes");
  std::string bytes(*size, '\0');
  const base::Result<std::size_t> count = file->read(0, base::as_writable_bytes(bytes));
  if (!count) return base::fail(count.error());
  return bytes;
}

struct Database {
  std::string path;
  std::uint64_t bytes = 0;
  base::LogIndex applied;
  std::set<base::MemberId> listed;  // as a member or as a removed one
};

base::Result<Database> read_database(io::Disk& disk, const std::string& path) {
  base::Result<DiskFile> source = DiskFile::open(disk, path);
  const base::Result<BackupFile> file = source ? BackupFile::open(*source) : base::fail(source.error());
  if (!file) return base::fail(in_etcd_file(path, file.error()));
  if (node::parse_version(file->storage_version()) > node::parse_version(node::kStorageVersion)) {
    return not_importable(path + " has storage version " + file->storage_version() + ", but the newest supported one is " +
                          std::string(node::kStorageVersion) + "; downgrade the etcd cluster first");
  }
  Database database{path, file->pages().bytes(), {}, {}};
  base::Status read = file->visit("meta", [&](std::string_view key, std::string_view value) -> base::Status {
    if (key == "consistent_index" && value.size() == 8) database.applied = base::LogIndex(read_big_endian(value));
    return {};
  });
  const auto add_member = [&](std::string_view key, std::string_view /*value*/) -> base::Status {
    database.listed.emplace(base::parse_number<std::uint64_t>(key, 16).value_or(0));
    return {};
  };
  if (read) read = file->visit("members", add_member);
  if (read) read = file->visit("members_removed", add_member);
  if (read && database.applied.value() > kEtcdCounterMax) read = base::fail(base::Code::damaged, "its applied index is out of range");
  if (!read) return base::fail(in_etcd_file(path, read.error()));
  return database;
}

base::Result<EtcdLog> read_wal(io::Disk& disk, const std::vector<NumberedFile>& files, base::EntryId start, base::LogIndex applied) {
  const auto holds_start = [start](const NumberedFile& file) { return file.index <= start.index; };
  const auto first = std::find_if(files.rbegin(), files.rend(), holds_start);
  if (first == files.rend()) {
    const base::Error missing{base::Code::damaged, "it is the oldest WAL file, and no Raft snapshot covers the entries before it"};
    return base::fail(in_etcd_file(files.front().path, missing));
  }
  EtcdWalReader reader(start, applied);
  // The CRC runs on from file to file, so the reader notices a missing one.
  for (auto file = first.base() - 1; file != files.end(); ++file) {
    const base::Result<std::string> bytes = read_whole(disk, file->path);
    const base::Status added = bytes ? reader.add_file(*bytes, file + 1 == files.end()) : base::fail(bytes.error());
    if (!added) return base::fail(in_etcd_file(file->path, added.error()));
  }
  return std::move(reader.log());
}

struct SnapshotAndLog {
  EtcdSnapshot snapshot;
  EtcdLog log;
};

// A snapshot counts once the WAL records it and its commit. Without one, the log is read from its beginning.
base::Result<SnapshotAndLog> read_newest_snapshot_and_log(const ImportDisks& disks, const std::vector<NumberedFile>& wal,
                                                          base::LogIndex applied) {
  const base::Result<std::vector<NumberedFile>> snapshots = list_numbered(disks.data, std::string(kSnapDirectory), ".snap");
  if (!snapshots) return base::fail(snapshots.error());
  for (auto file = snapshots->rbegin(); file != snapshots->rend(); ++file) {
    const base::Result<std::string> bytes = read_whole(disks.data, file->path);
    if (!bytes) return base::fail(in_etcd_file(file->path, bytes.error()));
    base::Result<EtcdSnapshot> snapshot = parse_etcd_snapshot(*bytes);
    if (!snapshot) continue;  // etcd was killed while it wrote the file; otherwise the log has a gap, which the reader reports
    base::Result<EtcdLog> log = read_wal(disks.wal, wal, snapshot->last, applied);
    if (!log) return base::fail(log.error());
    if (log->has_start && snapshot->last.index <= log->committed) return SnapshotAndLog{std::move(*snapshot), std::move(*log)};
  }
  base::Result<EtcdLog> log = read_wal(disks.wal, wal, {}, applied);
  if (!log) return base::fail(log.error());
  return SnapshotAndLog{{}, std::move(*log)};
}

// The database that came with a leader's snapshot, until etcd renames it.
std::string received_database(base::LogIndex index) {
  const std::string digits = base::hex(index.value());
  return std::string(kSnapDirectory) + "/" + std::string(kNameDigits - digits.size(), '0') + digits + ".snap.db";
}

base::Status apply_member_changes(const LearnerRule& rule, EtcdDirectory& directory) {
  for (const EtcdEntry& entry : directory.log.entries) {
    if (!entry.is_member_change) continue;
    directory.has_open_change = entry.id.index > std::max(directory.log.committed, directory.applied);
    if (directory.has_open_change) break;
    if (base::Status applied = apply_member_change(entry.data, rule, directory.members); !applied)
      return base::fail(in_etcd_file("WAL entry " + base::to_text(entry.id.index), applied.error()));
  }
  const base::MemberId self = directory.log.identity.member;
  if (directory.members.current.contains(self)) return {};
  if (directory.members.removed.contains(self))
    return not_importable("member " + base::to_text(self) + " was removed from the etcd cluster; move its data directory away");
  return not_importable("member " + base::to_text(self) +
                        " has not finished joining the etcd cluster; start etcd on all members, and let it catch up or remove it");
}

}  // namespace

base::Result<DiskFile> DiskFile::open(io::Disk& disk, std::string_view path) {
  base::Result<std::unique_ptr<io::PageFile>> file = disk.open_page_file(path, io::Open::existing);
  if (!file) return base::fail(file.error());
  return DiskFile(std::move(*file));
}

base::Error in_etcd_file(const std::string& path, const base::Error& error) {
  const bool is_corrupt = error.code == base::Code::damaged || error.code == base::Code::invalid;
  return {error.code, "etcd's " + path + ": " + error.detail +
                          (is_corrupt ? "; start etcd, which may repair it, and stop it again. If etcd fails too, remove this member from "
                                        "the etcd cluster, or restore a backup"
                                      : "")};
}

std::string v2_warning(const EtcdDirectory& directory) {
  if (directory.log.v2_key.empty()) return {};
  constexpr std::size_t kKeyBytesMax = 100;
  return "clients have written keys with etcd's v2 API, such as \"" + base::escaped(directory.log.v2_key.substr(0, kKeyBytesMax)) +
         "\"; lockstepd neither imports those keys nor serves that API, so move these clients to the v3 API first";
}

base::Result<EtcdDirectory> read_etcd_directory(const ImportDisks& disks, std::uint64_t learners_max) {
  const base::Result<std::vector<NumberedFile>> wal = list_numbered(disks.wal, disks.etcd_wal, ".wal");
  if (!wal) return base::fail(wal.error());
  if (wal->empty()) {
    return not_importable(
        "\"member\" looks like etcd's own data, but its WAL is missing; set --wal-dir as for etcd. To use the database "
        "alone, which may lack the last writes, run `lockstep snapshot restore --skip-hash-check` on " +
        std::string(kEtcdDatabase));
  }
  base::Result<Database> database = read_database(disks.data, std::string(kEtcdDatabase));
  if (!database) return base::fail(database.error());
  base::Result<SnapshotAndLog> found = read_newest_snapshot_and_log(disks, *wal, database->applied);
  if (!found) return base::fail(found.error());
  const base::LogIndex start = found->snapshot.last.index;
  if (database->applied < start) {
    const base::Error behind{base::Code::damaged, "it has applied index " + base::to_text(database->applied) +
                                                      ", but the Raft snapshot is at index " + base::to_text(start)};
    database = read_database(disks.data, received_database(start));
    if (database ? database->applied < start : database.error().code == base::Code::not_found)
      return base::fail(in_etcd_file(std::string(kEtcdDatabase), behind));
    if (!database) return base::fail(database.error());
  }
  EtcdDirectory directory{std::move(found->log), database->path, database->bytes, database->applied, std::move(found->snapshot.members)};
  EtcdLog& log = directory.log;
  if (log.v2_key.empty()) log.v2_key = std::move(found->snapshot.v2_key);
  // A leader applies an entry that its followers have before its own WAL has it. The entry's term is then unknown, and a lower one is safe.
  log.last.index = std::max(log.last.index, directory.applied);
  if (log.committed > log.last.index || log.last.term.value() > kEtcdCounterMax) {
    const base::Error lost{base::Code::damaged, "it ends at index " + base::to_text(log.last.index) + ", but index " +
                                                    base::to_text(log.committed) + " was committed"};
    return base::fail(in_etcd_file("WAL", lost));
  }
  if (base::Status applied = apply_member_changes({learners_max, std::move(database->listed)}, directory); !applied)
    return base::fail(applied.error());
  std::erase_if(log.entries, [&](const EtcdEntry& entry) { return entry.is_member_change || entry.id.index <= directory.applied; });
  return directory;
}

}  // namespace etcd
