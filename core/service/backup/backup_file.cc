#include "core/service/backup/backup_file.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/node/backup/sha256.h"
#include "core/node/restore/checksum.h"
#include "core/node/state/members.h"
#include "core/service/backup/backup.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/earlier/earlier_rules.h"
#include "core/service/state/header.h"
#include "core/service/state/tables.h"
#include "storage/sqlite/snapshot_format.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::size_t kBackupPrefixBytes = kBackupMagic.size() + sizeof(std::uint32_t) + sizeof(std::uint64_t);
constexpr std::uint64_t kBackupPieceBytes = 1U << 20U;
// Counters and the clock must be able to go on without overflowing.
constexpr std::uint64_t kRestoredCounterMax = std::uint64_t{1} << 62U;

std::unexpected<base::Error> damaged_backup(const std::string& what) {
  return base::fail(base::Code::damaged, "the backup " + what + "; use another copy");
}

std::unexpected<base::Error> later_backup(const std::string& what) {
  return base::fail(base::Code::invalid, "the backup " + what + "; use the `lockstep` of the release that wrote it, or another copy");
}

struct BackupPrefix {
  std::uint32_t version = 0;
  std::uint64_t snapshot_bytes = 0;
};

base::Result<BackupPrefix> read_prefix(base::Source& source, std::uint64_t file_bytes) {
  std::string prefix;
  if (base::Status read = node::read_whole(source, 0, std::min<std::uint64_t>(file_bytes, kBackupPrefixBytes), prefix); !read) {
    return base::fail(read.error());
  }
  if (!kBackupMagic.starts_with(std::string_view(prefix).substr(0, kBackupMagic.size()))) {
    if (!looks_like_backup(source)) return base::fail(base::Code::invalid, "the file is not the backup of a service");
    return base::fail(base::Code::damaged,
                      "the backup was converted as if it were text (line endings or encoding); copy the original again in binary mode");
  }
  base::ByteReader reader(prefix);
  reader.raw(kBackupMagic.size());
  const std::uint32_t version = reader.u32();
  if (reader.ok() && version != kBackupVersion && version != kCorruptBackupVersion) {
    return later_backup(
        base::format("has format version {}, but this release reads only up to version {}", version, kCorruptBackupVersion));
  }
  const std::uint64_t snapshot_bytes = reader.u64();
  if (!reader.ok()) return damaged_backup("is truncated after " + std::to_string(file_bytes) + " bytes");
  if (snapshot_bytes > kRestoredCounterMax) return damaged_backup("states an impossible size");
  return BackupPrefix{version, snapshot_bytes};
}

base::Status check_envelope(base::Source& source, std::uint64_t file_bytes, std::uint64_t snapshot_bytes, bool skips_checksum) {
  const std::uint64_t rows_end = kBackupPrefixBytes + snapshot_bytes;
  if (skips_checksum && file_bytes >= rows_end) return {};
  const std::uint64_t end = (rows_end + node::kChecksumAlignment - 1) / node::kChecksumAlignment * node::kChecksumAlignment;
  const std::uint64_t expected = end + node::kChecksumBytes;
  if (file_bytes == expected) return node::check_sha256(source, end);
  return damaged_backup((file_bytes < expected ? "is truncated: it has " : "has grown since it was saved: it has ") +
                        std::to_string(file_bytes) + " bytes instead of " + std::to_string(expected));
}

// The name becomes part of paths and of JSON.
bool is_service_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.";
  return !name.empty() && !name.starts_with('.') && name.find_first_not_of(kAllowed) == std::string_view::npos;
}

// Checks that the rows are those of a service's store. The parser has checked their order, so the header comes last.
class StoreCheck {
 public:
  base::Status add(const sqlite::RowView& row) {
    sum_.add(hash(row));
    if (row.bucket == sqlite::Bucket::key && is_table_row(row)) {
      last_row_ = row.id;
      ++row_count_;
      if (const std::string_view table = decode_row(row.value)->table; table.starts_with('$'))
        level_ = std::max(level_, lowest_level_with(table));
      return {};
    }
    if (row.bucket != Header::kBucket || row.id != Header::kRow) return damaged_backup("has a row that belongs to no table");
    header_ = decode_header(row.value);
    if (!header_) return later_backup("has a header row that is damaged or of a later format");
    return {};
  }

  base::Result<BackupSummary> finish(const base::Hash128& expected_sum) const {
    if (sum_ != expected_sum) return damaged_backup("has rows that do not match their hash");
    if (!header_ && row_count_ > 0) return damaged_backup("has no header row");
    if (!header_ || header_->version == 0) {
      return base::fail(base::Code::invalid,
                        "the backup names no service, because it was saved before the new cluster had accepted any call; save another");
    }
    if (!is_service_name(header_->name)) return damaged_backup("has an invalid service name");
    const auto now = static_cast<std::uint64_t>(header_->now.time_since_epoch().count());
    if (header_->next_row <= last_row_ || header_->version > std::numeric_limits<std::uint32_t>::max() ||
        std::max({header_->next_row, header_->write_count, now}) > kRestoredCounterMax) {
      return damaged_backup("has a header row with an impossible counter");
    }
    const node::Level level = header_->level != 0 ? node::Level{header_->level} : level_;
    if (level > node::newest_level())
      return later_backup("has feature level " + std::to_string(header_->level) + ", which this release lacks");
    if (header_->level != 0 && EarlierRules::at(level) != nullptr)
      return damaged_backup("has a header row with an impossible feature level");
    return BackupSummary{.service = header_->name, .version = header_->version, .row_count = row_count_, .level = level};
  }

 private:
  base::Hash128 sum_;
  std::uint64_t last_row_ = 0;
  std::uint64_t row_count_ = 0;
  std::optional<Header> header_;
  node::Level level_ = lowest_level_with({});  // that the rows show
};

// Turns the rows of a backup into those of a restored member.
class RestoredRows final : public node::RowConsumer {
 public:
  RestoredRows(node::RowConsumer& next, node::Level level) : next_(next), level_(level) {}

  base::Status take(const sqlite::RowView& row) override {
    if (row.bucket == Header::kBucket) return take_header(*decode_header(row.value));
    const RowParts parts = *decode_row(row.value);
    if (parts.table != "$skipped") return next_.take(row);

    // Rows come in the order in which they were written, and a superseded one repeats its key.
    const std::uint64_t position = skips_.try_emplace(std::string(parts.key), skips_.size()).first->second;
    return next_.take(sqlite::Row{row.bucket, row.id, 0, 0, encode_row({parts.table, restored_skip_key(parts.key, position), {}})}.view());
  }

 private:
  base::Status take_header(Header header) {
    if (base::Status taken = next_.take(node::Members::level_row(level_).view()); !taken) return taken;
    header.is_held = true;
    header.holds_only_outboxes = false;
    return next_.take(sqlite::Row{Header::kBucket, Header::kRow, 0, 0, encode(header)}.view());
  }

  node::RowConsumer& next_;
  const node::Level level_;
  std::map<std::string, std::uint64_t> skips_;  // their positions, by key
};

}  // namespace

bool looks_like_backup(base::Source& source) {
  std::string head(4 * kBackupMagic.size(), '\0');
  head.resize(source.read(0, base::as_writable_bytes(head)).value_or(0));
  // Undo what a conversion adds: the zeros of UTF-16, carriage returns, and a byte order mark.
  std::erase_if(head, [](char byte) { return byte == '\0'; });
  head.erase(0, head.find_first_not_of("\xEF\xBB\xBF\xFE\xFF\r\n"));
  std::ranges::replace(head, '\r', '\n');
  return !head.empty() && kBackupMagic.starts_with(std::string_view(head).substr(0, kBackupMagic.size()));
}

bool is_marked_corrupt(base::Source& source) {
  const base::Result<BackupPrefix> prefix = read_prefix(source, source.size().value_or(0));
  return prefix && prefix->version == kCorruptBackupVersion;
}

base::Result<BackupFile> BackupFile::open(base::Source& source, bool skips_checksum) {
  const base::Result<std::uint64_t> file_bytes = source.size();
  if (!file_bytes) return base::fail(file_bytes.error());
  const base::Result<BackupPrefix> prefix = read_prefix(source, *file_bytes);
  if (!prefix) return base::fail(prefix.error());
  if (base::Status whole = check_envelope(source, *file_bytes, prefix->snapshot_bytes, skips_checksum); !whole)
    return base::fail(whole.error());
  BackupFile file(source, prefix->snapshot_bytes);
  base::Result<BackupSummary> summary = file.read_rows(nullptr);
  if (!summary) return base::fail(summary.error());
  file.summary_ = std::move(*summary);
  file.summary_.file_bytes = *file_bytes;
  file.summary_.may_be_corrupt = prefix->version == kCorruptBackupVersion;
  return file;
}

base::Status BackupFile::visit(node::RowConsumer& consumer) const {
  const base::Result<BackupSummary> summary = read_rows(&consumer);
  if (!summary) return base::fail(summary.error());
  if (summary->service == summary_.service && summary->row_count == summary_.row_count) return {};
  return base::fail(base::Code::damaged, "the backup changed while it was read");
}

base::Result<BackupSummary> BackupFile::read_rows(node::RowConsumer* consumer) const {
  sqlite::SnapshotParser parser;
  StoreCheck check;
  for (std::uint64_t fed = 0;;) {
    const base::Result<std::optional<sqlite::RowView>> row = parser.next();
    if (!row) return base::fail(row.error());
    if (*row) {
      base::Status taken = check.add(**row);
      if (taken && consumer != nullptr) taken = consumer->take(**row);
      if (!taken) return base::fail(taken.error());
      continue;
    }
    if (fed == snapshot_bytes_) break;
    std::string piece;
    const base::Status read =
        node::read_whole(*source_, kBackupPrefixBytes + fed, std::min(kBackupPieceBytes, snapshot_bytes_ - fed), piece);
    if (!read) return base::fail(read.error());
    fed += piece.size();
    parser.feed(std::move(piece));
  }
  if (!parser.has_ended()) return damaged_backup("ends before its last row");
  base::Result<BackupSummary> summary = check.finish(parser.header()->rows);
  if (summary) summary->applied = parser.header()->applied.index;
  return summary;
}

base::Status BackupFile::visit_restored(node::RowConsumer& consumer) const {
  RestoredRows restored(consumer, summary_.level);
  return visit(restored);
}

base::Status restore_member(const io::World& world, const node::BackupRows& rows, node::RestoreTarget target,
                            node::RestoreTimeouts& timeouts) {
  target.store = for_table_rows(std::move(target.store));
  return node::restore_rows(world.disk, world.random, rows, target, timeouts);
}

}  // namespace service
