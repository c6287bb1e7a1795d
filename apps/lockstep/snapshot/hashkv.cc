// lockstep snapshot hashkv: prints the hash that compares a backup with a member.
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/client/backup_source.h"
#include "apps/lib/hosting/settings/values.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/snapshot/commands.h"
#include "core/base/format.h"
#include "core/etcd/restore/file_hash.h"
#include "core/service/backup/backup_file.h"

namespace lockstep {

namespace {

base::Result<etcd::FileHash> read_hash(const std::string& path, std::int64_t revision) {
  base::Result<BackupSource> source = BackupSource::open(path);
  if (!source) return base::fail(source.error());
  if (service::looks_like_backup(*source)) {
    return base::fail(base::Code::invalid,
                      path + " is the backup of a service, which has no key-value hash; verify it with `lockstep snapshot status`");
  }
  const base::Result<etcd::BackupFile> file = etcd::BackupFile::open(*source);
  if (!file) return base::fail(file.error());
  return etcd::hash_kv_of(*file, revision);
}

std::vector<NamedValue> hash_values(const etcd::FileHash& hash) {
  const std::string number = std::to_string(hash.hash);
  const std::string revision = std::to_string(hash.revision);
  const std::string compacted = std::to_string(hash.compacted);
  return {{"hash", "Hash", "HASH", number, number},
          {"hashRevision", "Hash revision", "HASH REVISION", revision, revision},
          {"compactRevision", "Compact revision", "COMPACT REVISION", compacted, compacted}};
}

int print_snapshot_hash(const runs::Flags& flags) {
  if (flags.words().size() != 1) return snapshot_error(kSnapshotBadArguments, "hashkv requires exactly one argument");
  const std::string form = flag_or_variable(flags, "write-out");
  if (!write_values(form, {})) return snapshot_error(kSnapshotNotSupported, unknown_form(form));
  const std::optional<std::int64_t> revision = hosting::parse_number(flags.text("rev"));
  if (!revision || *revision < 0) return snapshot_error(kSnapshotBadArguments, "--rev takes a revision, not `" + flags.text("rev") + "`");
  const base::Result<etcd::FileHash> hash = read_hash(flags.words()[0], *revision);
  if (!hash) return snapshot_error(kSnapshotFailed, hash.error().detail);
  base::print("{}", *write_values(form, hash_values(*hash)));
  if (hash->etcd_hash) {
    base::println(stderr,
                  "This is the hash of a lockstepd member. etcd reports {}, because it also hashes an empty record that an earlier "
                  "--bump-revision left.",
                  *hash->etcd_hash);
  }
  return kSnapshotGood;
}

}  // namespace

runs::Command snapshot_hashkv_command() {
  return {.name = "snapshot hashkv",
          .arguments = "FILE",
          .summary = "print the key-value hash of an etcd backup",
          .description = "Prints the hash that `etcdctl endpoint hashkv` reports for a member with the same data. The file is only read.",
          .flags = with_global_flags({{"rev", "N", "hash the history up to this revision; 0 means the latest", "0"}, kWriteOutFlag}),
          .example = "snapshot hashkv backup.db --rev 1000",
          .exit_codes = "0 success; 1 the file or the revision cannot be read; 4 unsupported output format; 128 invalid command line.",
          .run = print_snapshot_hash,
          .print_error = snapshot_usage_error};
}

}  // namespace lockstep
