// lockstep snapshot hashkv: the number by which members and backups are compared.
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/snapshot/backup_source.h"
#include "apps/lockstep/snapshot/commands.h"
#include "apps/lockstepd/values.h"
#include "core/etcd/restore/file_hash.h"

namespace lockstep {

namespace {

constexpr Flag kHashFlags[] = {
    {"rev", "N", "up to this revision; 0, the newest, unless given"},
    {"write-out", "FORM", "simple, json, fields or table", 'w'},
    {"timeout", "TIME", "no effect here: a file in use can be read"},
};

std::string hash_usage() {
  return "lockstep snapshot hashkv FILE [FLAGS]\n\nPrints what `etcdctl endpoint hashkv` says of a member that has the keys of this backup. The file stays as it is.\n\n" +
         help_of(kHashFlags);
}

base::Result<etcd::FileHash> read_hash(const std::string& path, std::int64_t revision) {
  base::Result<BackupSource> source = BackupSource::open(path);
  if (!source) return base::fail(source.error());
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

}  // namespace

int run_snapshot_hashkv(const std::vector<std::string>& arguments) {
  const base::Result<Flags> flags = parse_with_global_flags(arguments, kHashFlags);
  if (!flags) return snapshot_error(kSnapshotBadArguments, flags.error().detail);
  if (flags->has("help")) {
    std::printf("%s", hash_usage().c_str());
    return kSnapshotGood;
  }
  if (flags->words().size() != 1) return snapshot_error(kSnapshotBadArguments, "hashkv requires exactly one argument");
  const std::string form = flag_or_variable(*flags, "write-out", "simple");
  if (!write_values(form, {})) return snapshot_error(kSnapshotNotSupported, unknown_form(form));
  const std::optional<std::int64_t> revision = lockstepd::parse_number(flags->text("rev", "0"));
  if (!revision || *revision < 0) return snapshot_error(kSnapshotBadArguments, "--rev takes a revision, not `" + flags->text("rev") + "`");
  const base::Result<etcd::FileHash> hash = read_hash(flags->words()[0], *revision);
  if (!hash) return snapshot_error(kSnapshotFailed, hash.error().detail);
  std::printf("%s", write_values(form, hash_values(*hash))->c_str());
  return kSnapshotGood;
}

}  // namespace lockstep
