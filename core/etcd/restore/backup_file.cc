#include "core/etcd/restore/backup_file.h"

#include <algorithm>
#include <array>

#include "core/base/bytes.h"
#include "core/etcd/restore/revision_key.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

struct OtherKind {
  std::string_view beginning;
  std::string_view what;
};

// What people have in the place of a backup.
constexpr std::array kOtherKinds = {
    OtherKind{"\x1f\x8b", "it is compressed by gzip: run `gunzip` on it first"},
    OtherKind{"\x28\xb5\x2f\xfd", "it is compressed by zstd: run `unzstd` on it first"},
    OtherKind{"\xfd\x37zXZ", "it is compressed by xz: run `unxz` on it first"},
    OtherKind{"BZh", "it is compressed by bzip2: run `bunzip2` on it first"},
    OtherKind{"PK\x03\x04", "it is a zip archive: unpack it first"},
    OtherKind{"SQLite format 3",
              "it is an SQLite database, such as the store of a Lockstep member: copy the whole data directory, or use `snapshot save`"},
    OtherKind{"LockWAL", "it is a WAL segment of a Lockstep member: copy the whole data directory, or use `snapshot save`"},
    OtherKind{"LKSS", "it is a Raft snapshot that Lockstep members send each other, not a backup"},
    OtherKind{"{", "it is text, perhaps an error response from a server"},
    OtherKind{"<", "it is text, perhaps an error response from a server"},
};
constexpr std::size_t kTarMagicOffset = 257;
constexpr std::string_view kTarMagic = "ustar";

std::string describe_file_type(bbolt::Source& source) {
  std::string head(512, '\0');
  const base::Result<std::size_t> count = source.read(0, base::as_writable_bytes(head));
  if (!count) return "it cannot be read: " + count.error().detail;
  if (*count == 0) return "it is empty";
  const std::string_view bytes = std::string_view(head).substr(0, *count);
  const auto kind =
      std::find_if(kOtherKinds.begin(), kOtherKinds.end(), [&](const OtherKind& one) { return bytes.starts_with(one.beginning); });
  if (kind != kOtherKinds.end()) return std::string(kind->what);
  if (bytes.size() > kTarMagicOffset && bytes.substr(kTarMagicOffset).starts_with(kTarMagic)) return "it is a tar archive: unpack it first";
  if (bytes.find_first_not_of('\0') == std::string_view::npos) return "it begins with zeros, so the copy is probably incomplete";
  return "it is another kind of file, or its first pages are damaged";
}

}  // namespace

base::Result<BackupFile> BackupFile::open(bbolt::Source& source) {
  const base::Result<bbolt::Reader> pages = bbolt::Reader::open(source);
  if (!pages && pages.error().code == base::Code::invalid) {
    return base::fail(base::Code::invalid, "the file is not an etcd snapshot: " + describe_file_type(source));
  }
  if (!pages) return base::fail(pages.error());
  const base::Result<std::optional<bbolt::Cursor>> keys = pages->find("key");
  if (!keys) return base::fail(keys.error());
  if (!*keys)
    return base::fail(base::Code::invalid,
                      "the file is not an etcd snapshot: it is a bbolt file of another program, without a bucket `key`");
  BackupFile file(*pages);
  if (base::Status read = file.read_meta(); !read) return base::fail(read.error());
  return file;
}

// A compaction that was scheduled counts as one that is done: etcd goes on with it at its next start.
base::Status BackupFile::read_meta() {
  return visit("meta", [this](std::string_view key, std::string_view value) -> base::Status {
    if (key == "storageVersion" && node::parse_version(value)) storage_version_ = value;
    if (key != "scheduledCompactRev" && key != "finishedCompactRev") return {};
    const std::optional<RevisionKey> revision = parse_revision_key(value);
    if (!revision) return base::fail(base::Code::damaged, "the backup's compact revision cannot be read");
    compacted_ = std::max(compacted_, revision->main);
    return {};
  });
}

}  // namespace etcd
