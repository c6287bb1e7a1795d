#include "core/service/backup/backup.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/base/codec.h"
#include "core/node/backup/sha256.h"
#include "core/node/backup/store_snapshot.h"
#include "core/service/state/header.h"
#include "core/service/state/tombstones.h"

namespace service::inline lockstep_internal {

namespace {

class ServiceBackup final : public node::BackupSource {
 public:
  ServiceBackup(base::EntryId applied, std::uint32_t version) : applied_(applied), version_(version) { begin_measuring(); }

  // A first pass that finds a tombstone has counted its dead rows.
  base::Result<bool> measure_some(sqlite::Rows& rows, std::size_t bytes) override {
    base::Result<bool> has_more = snapshot_->measure_some(rows, bytes);
    if (!has_more || *has_more || tombstones_.is_empty() || std::exchange(knows_tombstones_, true)) return has_more;
    begin_measuring();
    return true;
  }

  std::uint64_t size() const override {
    const std::uint64_t bytes = kBackupMagic.size() + sizeof(version_) + sizeof(std::uint64_t) + snapshot_->size();
    return (bytes + node::kChecksumAlignment - 1) / node::kChecksumAlignment * node::kChecksumAlignment;
  }

  base::Result<bool> write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) override {
    const std::size_t begin = out.size();
    if (written_ == 0) {
      base::ByteWriter writer(out);
      writer.raw(kBackupMagic);
      writer.u32(version_);
      writer.u64(snapshot_->size());
    }
    base::Result<bool> has_more = snapshot_->write_some(rows, bytes, out);
    if (!has_more) return has_more;
    if (!*has_more) out.resize(begin + size() - written_);
    written_ += out.size() - begin;
    sum_.add(std::string_view(out).substr(begin));
    return has_more;
  }

  std::string checksum() const override { return sum_.value(); }
  const std::string& storage_version() const override { return snapshot_->storage_version(); }
  std::size_t bytes() const override { return 0; }

 private:
  void begin_measuring() {
    snapshot_.emplace(applied_, std::vector{sqlite::Bucket::key, Header::kBucket}, std::bind_front(&Tombstones::passes, &tombstones_));
  }

  const base::EntryId applied_;
  const std::uint32_t version_;
  std::optional<node::StoreSnapshot> snapshot_;  // never empty
  Tombstones tombstones_;
  bool knows_tombstones_ = false;
  std::uint64_t written_ = 0;
  node::Sha256 sum_;
};

}  // namespace

std::unique_ptr<node::BackupSource> make_backup_source(base::EntryId applied, std::uint32_t version) {
  return std::make_unique<ServiceBackup>(applied, version);
}

}  // namespace service
