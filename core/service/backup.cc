#include "core/service/backup.h"

#include <array>
#include <optional>
#include <string>

#include "core/base/codec.h"
#include "core/node/backup/sha256.h"
#include "core/service/header.h"
#include "storage/sqlite/snapshot_format.h"

namespace service {

namespace {

constexpr std::array kBackedUp = {sqlite::Bucket::key, Header::kBucket};
constexpr std::size_t kMeasuredAtOnce = 8U << 20U;  // bytes per job

class ServiceBackup final : public node::BackupSource {
 public:
  explicit ServiceBackup(base::EntryId applied) : header_{applied, {}, {}} {}

  base::Result<bool> measure_some(sqlite::Rows& rows) override {
    std::string encoded;
    for (const std::uint64_t end = snapshot_bytes_ + kMeasuredAtOnce; snapshot_bytes_ < end; snapshot_bytes_ += encoded.size()) {
      const base::Result<std::optional<sqlite::RowView>> row = next(rows);
      if (!row) return base::fail(row.error());
      encoded.clear();
      if (!*row) {
        header_.state = header_.rows;
        sqlite::append_header(encoded, header_);
        sqlite::append_end(encoded, row_count_);
        snapshot_bytes_ += encoded.size();
        return false;
      }
      sqlite::append_row(encoded, **row);
      header_.rows.add(hash(**row));
      ++row_count_;
    }
    return true;
  }

  std::uint64_t size() const override {
    const std::uint64_t bytes = kBackupMagic.size() + sizeof(kBackupVersion) + sizeof(snapshot_bytes_) + snapshot_bytes_;
    return (bytes + node::kChecksumAlignment - 1) / node::kChecksumAlignment * node::kChecksumAlignment;
  }

  base::Result<bool> write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) override {
    const std::size_t begin = out.size();
    if (written_ == 0) {
      base::ByteWriter writer(out);
      writer.raw(kBackupMagic);
      writer.u32(kBackupVersion);
      writer.u64(snapshot_bytes_);
      sqlite::append_header(out, header_);
    }
    bool has_more = true;
    while (has_more && out.size() - begin < bytes) {
      const base::Result<std::optional<sqlite::RowView>> row = next(rows);
      if (!row) return base::fail(row.error());
      has_more = row->has_value();
      has_more ? sqlite::append_row(out, **row) : sqlite::append_end(out, row_count_);
    }
    if (!has_more) out.resize(begin + size() - written_);
    written_ += out.size() - begin;
    sum_.add(std::string_view(out).substr(begin));
    return has_more;
  }

  std::string checksum() const override { return sum_.value(); }
  const std::string& storage_version() const override { return no_version_; }
  std::size_t bytes() const override { return 0; }

 private:
  // After nullopt it begins again.
  base::Result<std::optional<sqlite::RowView>> next(sqlite::Rows& rows) {
    for (;;) {
      if (begun_ > 0) {
        base::Result<std::optional<sqlite::RowView>> row = rows.next();
        if (!row || *row) return row;
      }
      if (begun_ == kBackedUp.size()) {
        begun_ = 0;
        return std::nullopt;
      }
      if (const base::Status status = rows.begin(kBackedUp[begun_++]); !status) return base::fail(status.error());
    }
  }

  sqlite::SnapshotHeader header_;
  std::size_t begun_ = 0;  // buckets
  std::uint64_t row_count_ = 0;
  std::uint64_t snapshot_bytes_ = 0;
  std::uint64_t written_ = 0;
  node::Sha256 sum_;
  const std::string no_version_;
};

}  // namespace

std::unique_ptr<node::BackupSource> make_backup_source(base::EntryId applied) { return std::make_unique<ServiceBackup>(applied); }

}  // namespace service
