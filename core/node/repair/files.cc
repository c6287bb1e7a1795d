#include "core/node/repair/files.h"

#include <algorithm>
#include <optional>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "io/confirmed_read.h"
#include "storage/sqlite/schema.h"

namespace node::inline lockstep_internal {

namespace {

constexpr std::string_view kPendingSuffix = ".pending";
constexpr std::size_t kReasonBytesMax = 64U << 10U;

std::string name_of_repair(const RepairRecord& record) {
  return base::format("{}-{}-{}-{}-{:x}", record.number, record.seconds, to_text(record.cause), to_text(record.member), record.subject);
}

std::string path_in(std::string_view directory, std::string_view name) { return std::string(directory).append("/").append(name); }

std::string path_of_repair(const RepairRecord& record, bool is_pending) {
  return path_in(kRepairsDirectory, name_of_repair(record)).append(is_pending ? kPendingSuffix : "");
}

std::optional<RepairRecord> parse_repair(std::string_view name) {
  RepairRecord record;
  record.is_pending = name.ends_with(kPendingSuffix);
  if (record.is_pending) name.remove_suffix(kPendingSuffix.size());
  const std::vector<std::string_view> fields = base::split(name, '-');
  if (fields.size() != 5) return std::nullopt;
  const auto number = [](std::string_view text, int radix) { return base::parse_number<std::uint64_t>(text, radix).value_or(0); };
  record.number = number(fields[0], 10);
  record.seconds = number(fields[1], 10);
  record.member = base::MemberId(number(fields[3], 16));
  record.subject = number(fields[4], 16);
  for (int cause = 0; cause < kRepairCauseCount; ++cause) {
    record.cause = static_cast<RepairCause>(cause);
    if (name_of_repair(record) == name) return record;
  }
  return std::nullopt;
}

base::Status unless_missing(const base::Status& status) {
  return status || status.error().code != base::Code::not_found ? status : base::Status();
}

base::Result<std::vector<std::string>> paths_in(io::Disk& disk, std::string_view directory) {
  const base::Result<bool> exists = disk.exists(directory);
  if (!exists) return base::fail(exists.error());
  if (!*exists) return std::vector<std::string>();
  base::Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return names;
  for (std::string& name : *names) name = path_in(directory, name);
  return names;
}

base::Status sync_with_root(io::Disk& disk, std::string_view directory) {
  if (base::Status synced = disk.sync_directory(directory); !synced) return synced;
  return disk.sync_directory("");
}

std::uint64_t size_or_zero(io::Disk& disk, const std::string& path) {
  const auto file = disk.open_page_file(path, io::Open::existing);
  return file ? (*file)->size().value_or(0) : 0;
}

base::Status copy_file(io::Disk& disk, const std::string& from, const std::string& to) {
  const auto source = disk.open_page_file(from, io::Open::existing);
  if (!source) return base::fail(source.error());
  const auto target = disk.open_page_file(to, io::Open::create);
  if (!target) return base::fail(target.error());
  std::vector<std::byte> buffer(1U << 20U);
  for (std::uint64_t offset = 0;;) {
    const base::Result<std::size_t> count = io::read_confirmed(**source, offset, buffer);
    // A bad sector may be the reason for the repair, so it only ends the copy.
    if (!count && count.error().code != base::Code::damaged) return base::fail(count.error());
    if (!count || *count == 0) return (*target)->sync();
    if (base::Status written = (*target)->write(offset, std::span(buffer).first(*count)); !written) return written;
    offset += *count;
  }
}

// Returns whether it deleted a file. The operator may be looking at these files; what cannot be deleted stays.
bool delete_sets_except(io::Disk& disk, std::string_view kept) {
  bool has_deleted = false;
  for (const std::string& set : paths_in(disk, kQuarantineDirectory).value_or(std::vector<std::string>())) {
    if (set == kept || !parse_repair(set.substr(kQuarantineDirectory.size() + 1))) continue;
    for (const std::string& path : paths_in(disk, set).value_or(std::vector<std::string>())) {
      if (disk.remove(path)) has_deleted = true;
    }
    static_cast<void>(disk.remove(set));
  }
  return has_deleted;
}

// Returns the record's directory.
base::Result<std::string> open_quarantine(io::Disk& disk, const RepairRecord& record) {
  std::string own = path_in(kQuarantineDirectory, name_of_repair(record));
  delete_sets_except(disk, own);
  for (const std::string_view directory : {kQuarantineDirectory, std::string_view(own)}) {
    if (base::Status created = disk.create_directory(directory); !created) return base::fail(created.error());
  }
  if (base::Status synced = sync_with_root(disk, kQuarantineDirectory); !synced) return base::fail(synced.error());
  return own;
}

std::string quarantined_path(const std::string& set, std::string path) {
  std::ranges::replace(path, '/', '-');
  return path_in(set, path);
}

bool has_space_beside(io::Disk& disk, const std::vector<std::string>& paths) {
  std::uint64_t bytes = 0;
  for (const std::string& path : paths) bytes += size_or_zero(disk, path);
  const std::uint64_t free_bytes = disk.free_bytes().value_or(UINT64_MAX);
  return free_bytes >= kQuarantineFreeBytesMin && free_bytes / 3 * 2 > bytes;
}

base::Status move_to_quarantine(io::Disk& disk, const std::string& path, const std::string& target) {
  const base::Result<bool> is_there = disk.exists(target);
  if (!is_there) return base::fail(is_there.error());
  if (*is_there) return disk.remove(path);  // an earlier attempt has moved the original
  if (disk.rename(path, target)) return {};
  // The WAL may be on another file system. The copy gets its name when it is complete.
  const std::string partial = target + ".partial";
  if (base::Status copied = copy_file(disk, path, partial); !copied) return copied;
  if (base::Status named = disk.rename(partial, target); !named) return named;
  return disk.remove(path);
}

base::Result<std::string> read_reason(io::Disk& disk, const std::string& path) {
  const auto file = disk.open_page_file(path, io::Open::existing);
  if (!file) return base::fail(file.error());
  std::string reason(kReasonBytesMax, '\0');
  const base::Result<std::size_t> count = io::read_confirmed(**file, 0, base::as_writable_bytes(reason));
  if (!count) return base::fail(count.error());
  return reason.substr(0, *count);
}

}  // namespace

base::Result<std::vector<RepairRecord>> read_repairs(io::Disk& disk) {
  const base::Result<std::vector<std::string>> paths = paths_in(disk, kRepairsDirectory);
  if (!paths) return base::fail(paths.error());
  std::vector<RepairRecord> records;
  for (const std::string& path : *paths) {
    std::optional<RepairRecord> record = parse_repair(path.substr(kRepairsDirectory.size() + 1));
    if (!record) continue;
    // The name is the record. Only a pending one needs its contents, to find the cluster.
    const base::Result<std::string> reason = read_reason(disk, path);
    if (!reason && record->is_pending) return base::fail(reason.error());
    record->reason = reason.value_or("the record of this repair cannot be read");
    records.push_back(std::move(*record));
  }
  std::stable_sort(records.begin(), records.end(), [](const RepairRecord& a, const RepairRecord& b) { return a.number < b.number; });
  // If a power loss made a finished record pending again, its member ID would get a second, empty WAL.
  if (base::Status synced = records.empty() ? base::Status() : sync_with_root(disk, kRepairsDirectory); !synced)
    return base::fail(synced.error());
  return records;
}

base::Status write_repair(io::Disk& disk, const RepairRecord& record) {
  if (base::Status created = disk.create_directory(kRepairsDirectory); !created) return created;
  const std::string partial = path_in(kRepairsDirectory, "partial");
  {
    const auto file = disk.open_page_file(partial, io::Open::create);
    if (!file) return base::fail(file.error());
    if (base::Status emptied = (*file)->truncate(0); !emptied) return emptied;
    const std::string text = record.reason.empty() ? " " : record.reason;
    base::Status written = (*file)->write(0, base::as_bytes(text));
    // An empty file needs no block of the disk.
    if (!written && written.error().code == base::Code::no_space && !record.is_pending) written = (*file)->truncate(0);
    if (!written) return written;
    if (base::Status synced = (*file)->sync(); !synced) return synced;
  }
  if (base::Status named = disk.rename(partial, path_of_repair(record, record.is_pending)); !named) return named;
  return sync_with_root(disk, kRepairsDirectory);
}

base::Status finish_repair(io::Disk& disk, const RepairRecord& record) {
  ASSERT(record.is_pending);
  if (base::Status named = unless_missing(disk.rename(path_of_repair(record, true), path_of_repair(record, false))); !named) return named;
  return disk.sync_directory(kRepairsDirectory);
}

base::Status cancel_repair(io::Disk& disk, const RepairRecord& record) {
  ASSERT(record.is_pending);
  if (base::Status removed = unless_missing(disk.remove(path_of_repair(record, true))); !removed) return removed;
  return disk.sync_directory(kRepairsDirectory);
}

base::Status discard_store(io::Disk& disk, const std::string& directory) {
  const base::Result<std::vector<std::string>> paths = paths_in(disk, directory);
  if (!paths) return base::fail(paths.error());
  // The database stays, as an empty file. A start could take a directory without it for a store that was never created.
  const std::string database = path_in(directory, sqlite::kDatabaseFile);
  if (std::count(paths->begin(), paths->end(), database) > 0) {
    const auto file = disk.open_page_file(database, io::Open::existing);
    if (!file) return base::fail(file.error());
    if (base::Status emptied = (*file)->truncate(0); !emptied) return emptied;
    if (base::Status synced = (*file)->sync(); !synced) return synced;
  }
  for (const std::string& path : *paths) {
    if (path == database) continue;
    if (base::Status removed = disk.remove(path); !removed) return removed;
  }
  return {};
}

void quarantine_copy(io::Disk& disk, const RepairRecord& record, const std::string& path) {
  if (!has_space_beside(disk, {path})) return;
  const base::Result<std::string> set = open_quarantine(disk, record);
  if (set) static_cast<void>(copy_file(disk, path, quarantined_path(*set, path)));  // what lies before a bad sector is kept
}

base::Status quarantine_files(io::Disk& disk, const RepairRecord& record, const std::vector<std::string>& paths) {
  if (paths.empty()) return {};
  const base::Result<std::string> set = open_quarantine(disk, record);
  const bool keeps = set && has_space_beside(disk, paths);
  for (const std::string& path : paths) {
    if (keeps && move_to_quarantine(disk, path, quarantined_path(*set, path))) continue;
    if (base::Status removed = unless_missing(disk.remove(path)); !removed) return removed;
  }
  return keeps ? unless_missing(disk.sync_directory(*set)) : base::Status();
}

base::Status quarantine_directories(io::Disk& disk, const RepairRecord& record, const std::vector<std::string>& directories) {
  std::vector<std::string> all;
  for (const std::string& directory : directories) {
    const base::Result<std::vector<std::string>> paths = paths_in(disk, directory);
    if (!paths) return base::fail(paths.error());
    all.insert(all.end(), paths->begin(), paths->end());
  }
  if (base::Status moved = quarantine_files(disk, record, all); !moved) return moved;
  for (const std::string& directory : directories) {
    if (base::Status synced = unless_missing(disk.sync_directory(directory)); !synced) return synced;
  }
  return {};
}

bool delete_quarantine(io::Disk& disk) {
  const bool has_deleted = delete_sets_except(disk, {});
  static_cast<void>(disk.remove(kQuarantineDirectory));  // it stays if the operator has put other files there
  return has_deleted;
}

}  // namespace node
