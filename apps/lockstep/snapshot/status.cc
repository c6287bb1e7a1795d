// lockstep snapshot status: verifies a backup and prints its statistics.
#include <cstdio>
#include <filesystem>
#include <string>
#include <vector>

#include "apps/lib/client/backup_source.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstep/snapshot/corruption_warning.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/etcd/restore/checksum.h"
#include "core/etcd/restore/file_hash.h"
#include "core/etcd/restore/restore.h"
#include "core/service/backup/backup_file.h"

namespace lockstep {

namespace {

// A database from a data directory of etcd has no checksum, and neither has a backup that lost its end. Only the former is named `db`, or has
// spare pages or (since etcd 3.5) a list of free pages.
bool is_from_data_directory(const std::string& path, BackupSource& source, const bbolt::Reader& pages) {
  const std::uint64_t size = source.size().value_or(1);
  if (size % pages.meta().page_bytes != 0) return false;
  return std::filesystem::path(path).filename() == "db" || size > pages.bytes() || pages.meta().freelist != bbolt::kNoFreelist;
}

base::Result<etcd::FileStatus> checked_status(const std::string& path, BackupSource& source, bool skips_checksum) {
  const base::Result<etcd::BackupFile> file = etcd::BackupFile::open(source);
  if (!file) return base::fail(file.error());
  if (!skips_checksum && !is_from_data_directory(path, source, file->pages())) {
    if (base::Status whole = etcd::check_checksum(source); !whole) return base::fail(whole.error());
  }
  if (base::Status restorable = etcd::check_restorable(*file); !restorable) return base::fail(restorable.error());
  return etcd::status_of(*file);
}

std::vector<NamedValue> status_values(const etcd::FileStatus& status) {
  const std::string revision = std::to_string(status.revision);
  const std::string keys = std::to_string(status.key_count);
  return {{"hash", "Hash", "HASH", std::to_string(status.hash), base::hex(status.hash)},
          {"revision", "Revision", "REVISION", revision, revision},
          {"totalKey", "Keys", "TOTAL KEYS", keys, keys},
          {"totalSize", "Size", "TOTAL SIZE", std::to_string(status.bytes), as_size(status.bytes)},
          {"version", "Version", "VERSION", status.version, status.version, true}};
}

std::vector<NamedValue> status_values(const service::BackupSummary& summary) {
  const std::string version = std::to_string(summary.version);
  const std::string rows = std::to_string(summary.row_count);
  return {{"service", "Service", "SERVICE", summary.service, summary.service, true},
          {"serviceVersion", "Service version", "VERSION", version, version},
          {"totalRows", "Rows", "TOTAL ROWS", rows, rows},
          {"totalSize", "Size", "TOTAL SIZE", std::to_string(summary.file_bytes), as_size(summary.file_bytes)}};
}

base::Result<std::vector<NamedValue>> read_status(const std::string& path, bool skips_checksum) {
  base::Result<BackupSource> source = BackupSource::open(path);
  if (!source) return base::fail(source.error());
  if (service::looks_like_backup(*source)) {
    const base::Result<service::BackupFile> file = service::BackupFile::open(*source, skips_checksum);
    if (!file) return base::fail(file.error().code, path + ": " + file.error().detail);
    return status_values(file->summary());
  }
  const base::Result<etcd::FileStatus> status = checked_status(path, *source, skips_checksum);
  if (status) return status_values(*status);
  if (status.error().code != base::Code::damaged) return base::fail(status.error());
  return base::fail(base::Code::damaged, "snapshot file integrity check failed. 1 errors found.\n" + status.error().detail);
}

int print_snapshot_status(const runs::Flags& flags) {
  if (flags.words().size() != 1) return snapshot_error(kSnapshotBadArguments, "snapshot status requires exactly one argument");
  const std::string form = flag_or_variable(flags, "write-out");
  if (!write_values(form, {})) return snapshot_error(kSnapshotNotSupported, unknown_form(form));
  const base::Result<std::vector<NamedValue>> status = read_status(flags.words()[0], flags.has("skip-hash-check"));
  if (!status) return snapshot_error(kSnapshotFailed, status.error().detail);
  warn_of_corruption(flags.words()[0]);
  base::print("{}", *write_values(form, *status));
  return kSnapshotGood;
}

}  // namespace

runs::Command snapshot_status_command() {
  return {
      .name = "snapshot status",
      .arguments = "FILE",
      .summary = "verify a backup and print its statistics",
      .description =
          "Runs the same checks on a backup as a restore does, and prints its hash, latest revision, key count, size and "
          "version. For the backup of a service, it prints the service's name and version, the number of stored rows, and the size. The file is only read.",
      .flags = with_global_flags({kWriteOutFlag, {"skip-hash-check", "", "do not verify the checksum at the end of the file"}}),
      .example = "snapshot status backup.db -w table",
      .exit_codes = "0 success; 1 the file is damaged or unreadable; 4 unsupported output format; 128 invalid command line.",
      .run = print_snapshot_status,
      .print_error = snapshot_usage_error};
}

}  // namespace lockstep
