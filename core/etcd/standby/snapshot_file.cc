#include "core/etcd/standby/snapshot_file.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/proto_wire.h"
#include "core/etcd/restore/auth_rows.h"
#include "core/etcd/restore/revision_key.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

base::Status SnapshotFile::append(std::string_view bytes) {
  if (file_ == nullptr) {
    // Without a name, the file takes no space after a crash.
    constexpr std::string_view kName = "standby.tmp";
    base::Result<std::unique_ptr<io::PageFile>> file = disk_.open_page_file(kName, io::Open::create);
    if (!file) return base::fail(file.error());
    file_ = std::move(*file);
    if (base::Status removed = disk_.remove(kName); !removed) return removed;
  }
  tail_ += bytes;
  const std::size_t summed = tail_.size() - std::min(tail_.size(), node::kChecksumBytes);
  sum_.add(std::string_view(tail_).substr(0, summed));
  tail_.erase(0, summed);
  return file_->write(std::exchange(size_, size_ + bytes.size()), base::as_bytes(bytes));
}

base::Status SnapshotFile::open() {
  if (sum_.value() != tail_) return base::fail(base::Code::damaged, "the source's snapshot does not match its checksum");
  base::Result<BackupFile> backup = BackupFile::open(*this);
  if (!backup) return base::fail(backup.error());
  backup_ = std::move(*backup);
  revision = std::max(revision, compacted());
  if (base::Status read = read_users(); !read) return read;
  base::Result<std::optional<bbolt::Cursor>> keys = backup_->pages().find("key");
  if (!keys) return base::fail(keys.error());
  cursor_.emplace(std::move(**keys));
  return advance();
}

base::Status SnapshotFile::read_users() {
  struct Records final : node::RowConsumer {
    base::Status take(const sqlite::RowView& row) override {
      constexpr std::size_t kBytesMax = 4U << 20U;  // they are one log entry
      base::wire::append_message(bytes, 1, row.value);
      if (bytes.size() <= kBytesMax) return {};
      return base::fail(base::Code::invalid, "the source's users, roles and permissions exceed a standby's limit of 4 MiB");
    }
    std::string bytes;
  } records;
  AuthRows rows;
  if (base::Status read = rows.read(*backup_); !read) return read;
  if (base::Status written = rows.write(records); !written) return written;
  users = std::move(records.bytes);
  return {};
}

std::int64_t SnapshotFile::gap_revision() const {
  // A standby without rows has nothing to delete, and one with later rows has done so while it loaded an earlier snapshot.
  if (compacted() <= published_ || known_.first <= 1 || known_.first > compacted()) return 0;
  // Staged rows at the compacted revision may be incomplete, and the snapshot may lack that revision's other deletions (ReleaseBugs).
  return std::max({compacted() - 1, published_ + 1, known_.first});
}

base::Status SnapshotFile::advance() {
  const base::Result<std::optional<bbolt::Element>> element = cursor_->next();
  if (!element) return base::fail(element.error());
  next_ = *element;
  return {};
}

base::Status SnapshotFile::read_rows(std::int64_t last_revision) {
  const std::uint64_t scanned_max = 32 * limits_.step_bytes;  // other jobs and a shutdown wait for this one
  ASSERT(cursor_.has_value());
  step.Clear();
  std::size_t scanned = 0;
  std::size_t bytes = 0;
  while (std::cmp_less(step.rows_size(), limits_.step_items) && bytes < limits_.step_bytes && scanned < scanned_max) {
    const std::optional<RevisionKey> at = next_ ? parse_revision_key(next_->key) : std::nullopt;
    is_at_end = !next_ || (at && at->main > last_revision);
    if (is_at_end) break;
    const base::Result<mvcc::Record> record = mvcc::decode(next_->value);
    if (!at || (!record && !next_->value.empty())) return base::fail(base::Code::damaged, "the source's snapshot has an invalid record");
    scanned += next_->key.size() + next_->value.size();
    revision = std::max(revision, at->main);
    if (!record) bump_marker = at->main;
    if (record && at->main <= gap_revision()) {
      if (at->is_deletion) keys_.erase(base::hash64(record->key));
      else keys_.insert(base::hash64(record->key));
    }
    if (record && at->main <= published_) shared_row = next_->value;
    if (record && at->main > published_ && std::pair(at->main, at->sub) > known_) {
      standby::Row& row = *step.add_rows();
      row.set_main(at->main);
      row.set_sub(at->sub);
      row.set_record(mvcc::encode(*record));
      bytes += row.record().size();
    }
    if (base::Status advanced = advance(); !advanced) return advanced;
  }
  return {};
}

}  // namespace etcd
