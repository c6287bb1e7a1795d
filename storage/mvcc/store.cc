#include "storage/mvcc/store.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/assert.h"
#include "io/work_list.h"
#include "storage/mvcc/compacted_row.h"
#include "storage/mvcc/record.h"

namespace mvcc::inline lockstep_internal {

void Store::adopt(Loaded loaded) {
  ASSERT(last_row_ == RowId());
  ASSERT(index_.key_count() == 0);
  index_ = std::move(loaded.index);
  checksums_ = std::move(loaded.checksums);
  live_key_count_ = index_.live_key_count();
  current_ = loaded.current;
  last_row_ = loaded.last_row;
  if (loaded.compacted) {
    compaction_.resume(*loaded.compacted);
    compacted_row_ = sqlite::hash(make_compacted_row(*loaded.compacted));
  }
  check_invariants();
}

std::expected<Revision, RevisionError> Store::readable(std::int64_t requested, Revision newest) const {
  if (requested <= 0) return newest;
  const Revision revision = revision_from(requested);
  if (revision > newest) return std::unexpected(RevisionError::future);
  if (revision < compacted()) return std::unexpected(RevisionError::compacted);
  return revision;
}

std::uint64_t Store::find(const KeyRange& range, Revision at, std::uint64_t limit, std::vector<Found>& found) const {
  ASSERT(at <= newest());
  ASSERT(at >= compacted());
  std::uint64_t count = 0;
  const std::uint64_t seen = index_.visit(range, at, [&](std::string_view key, const KeyVersion& version) {
    if (count < limit) found.push_back(Found{std::string(key), version});
    ++count;
  });
  budget().pay(io::Work::key_seen, seen);
  return count;
}

void Store::pay_for_keys(std::uint64_t count) const { budget().pay(io::Work::key_seen, count); }

std::optional<std::string> Store::count_slice(const KeyRange& range, Revision at, std::uint64_t keys_max, std::uint64_t& count) const {
  std::uint64_t seen = 0;
  std::optional<std::string> next = index_.count_slice(range, at, keys_max, seen, count);
  budget().pay(io::Work::key_seen, seen);
  return next;
}

base::Result<std::string_view> Store::read(const KeyVersion& version, sqlite::RowWait* wait) {
  ASSERT(!version.is_tombstone());
  if (!pending_.empty() && version.row.value() >= pending_.front().id) {
    return std::string_view(pending_[version.row.value() - pending_.front().id].value);
  }
  const std::uint64_t id = version.row.value();
  base::Result<std::optional<std::string_view>> row = wait == nullptr ? backend_.read(sqlite::Bucket::key, id) : backend_.read_at_once(id, *wait);
  if (!row) return base::fail(std::move(row.error()));
  if (!row->has_value()) {
    return base::fail(base::Code::damaged, "row " + std::to_string(id) + " of the bucket `key` is missing");
  }
  return **row;
}

void Store::begin_entry() {
  ASSERT(!entry_is_open_);
  ASSERT(sub_ == SubRevision());
  ASSERT(pending_.empty());
  entry_is_open_ = true;
}

void Store::add_row(RowKind kind, Revision revision, std::string record) {
  budget().pay(io::Work::row_added);
  pending_.push_back(make_row(last_row_, revision, sub_, kind, std::move(record)));
  sub_ = sub_.next();
}

void Store::put(std::string_view key, std::string_view value, std::int64_t lease) {
  ASSERT(entry_is_open_);
  ++counts.puts;
  counts.put_bytes += key.size() + value.size();
  const Revision revision = current_.next();
  last_row_ = last_row_.next();
  const KeyVersion version = index_.put(key, revision, last_row_);
  const Record record{.key = key,
                      .create_revision = to_signed(version.created),
                      .mod_revision = to_signed(revision),
                      .version = static_cast<std::int64_t>(version.version),
                      .value = value,
                      .lease = lease};
  add_row(RowKind::put, revision, encode(record));
}

void Store::erase_key(std::string_view key) {
  ASSERT(entry_is_open_);
  const Revision revision = current_.next();
  last_row_ = last_row_.next();
  index_.erase(key, revision, last_row_);
  add_row(RowKind::tombstone, revision, encode({.key = key}));
}

std::uint64_t Store::erase(const KeyRange& range) {
  ASSERT(entry_is_open_);
  ASSERT(doomed_.empty());
  find(range, newest(), std::numeric_limits<std::uint64_t>::max(), doomed_);
  for (const Found& found : doomed_) erase_key(found.key);
  const std::uint64_t count = doomed_.size();
  doomed_.clear();
  return count;
}

std::expected<void, RevisionError> Store::compact(std::int64_t requested) {
  ASSERT(entry_is_open_);
  ASSERT(pending_.empty());
  if (requested < 0) return std::unexpected(RevisionError::compacted);
  const Revision revision = revision_from(requested);
  if (revision <= compacted()) return std::unexpected(RevisionError::compacted);
  if (revision > current_) return std::unexpected(RevisionError::future);
  sqlite::Row row = make_compacted_row(revision);
  const base::Hash128 replaced = compacted_row_;
  compacted_row_ = sqlite::hash(row);
  backend_.put(std::move(row), compacted() ? &replaced : nullptr);
  compaction_.set_compacted(revision);
  return {};
}

void Store::run_compaction_slice(const CompactionMark& mark, const CompactionBudget& budget, base::Marks& marks) {
  ASSERT(!entry_is_open_);
  const std::uint64_t before = compaction_.discarded();
  compaction_.run_slice(index_, checksums_, backend_, mark, budget, marks);
  counts.compacted += compaction_.discarded() - before;
  check_invariants();
}

void Store::end_entry() {
  const bool has_ended = end_some(std::numeric_limits<std::uint64_t>::max());
  ASSERT(has_ended);
}

bool Store::end_some(std::uint64_t rows_max) {
  ASSERT(entry_is_open_);
  ASSERT(rows_max > 0);
  const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(pending_.size(), rows_max));
  if (listener_ != nullptr && count > 0) {
    collect_changes(count);
    is_ending_in_parts_ = is_ending_in_parts_ || count < pending_.size();
    is_ending_in_parts_ ? listener_->on_some_changes(changes_) : listener_->on_changes(newest(), changes_);
    changes_.clear();
  }
  keep_rows(count);
  if (!pending_.empty()) return false;
  if (std::exchange(is_ending_in_parts_, false)) listener_->on_many_changes(newest());
  current_ = newest();
  close_entry();
  return true;
}

void Store::collect_changes(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const sqlite::Row& row = pending_[i];
    const base::Result<Record> fields = decode(row.value);
    ASSERT(fields.has_value());  // encoded by put() or erase()
    changes_.push_back({kind_of(row.view()), *fields, row.value});
  }
}

void Store::keep_rows(std::size_t count) {
  budget().pay(io::Work::row_kept, count);
  for (; count > 0; --count) {
    budget().pay(io::Work::kilobyte, pending_.front().value.size() / 1024);  // its CRC and hash
    checksums_.add(pending_.front().view());
    backend_.put(std::move(pending_.front()), nullptr);
    pending_.pop_front();
  }
}

void Store::close_entry() {
  ASSERT(pending_.empty());
  sub_ = SubRevision();
  entry_is_open_ = false;
  live_key_count_ = index_.live_key_count();
  check_invariants();
}

void Store::abandon_entry() {
  const bool is_abandoned = abandon_some(std::numeric_limits<std::uint64_t>::max());
  ASSERT(is_abandoned);
}

bool Store::abandon_some(std::uint64_t rows_max) {
  ASSERT(entry_is_open_);
  ASSERT(!is_ending_in_parts_);
  for (; !pending_.empty(); pending_.pop_back()) {
    if (rows_max-- == 0) return false;
    const sqlite::Row& row = pending_.back();
    const base::Result<Record> record = decode(row.value);
    ASSERT(record.has_value());  // encoded above
    budget().pay(io::Work::row_added);
    index_.undo(record->key, RowId(row.id));
    last_row_ = RowId(row.id - 1);
  }
  close_entry();
  return true;
}

void Store::stage(Revision revision, SubRevision sub, const KeyChange& change) {
  ASSERT(!entry_is_open_);
  ASSERT(revision > current_);
  budget().pay(io::Work::row_added);
  last_row_ = last_row_.next();
  const Revision created = change.kind == RowKind::put ? revision_from(change.fields.create_revision) : Revision();
  index_.append(change.fields.key, {revision, created, static_cast<std::uint64_t>(change.fields.version), last_row_});
  pending_.push_back(make_row(last_row_, revision, sub, change.kind, std::string(change.record)));
  keep_rows(1);
}

void Store::publish(Revision revision, const std::vector<KeyChange>* changes) {
  ASSERT(!entry_is_open_);
  ASSERT(revision > current_);
  if (listener_ != nullptr) changes != nullptr ? listener_->on_changes(revision, *changes) : listener_->on_many_changes(revision);
  current_ = revision;
  live_key_count_ = index_.live_key_count();
}

void Store::check_invariants() const {
  ASSERT(current_ >= kEmptyStoreRevision);
  ASSERT(compacted() <= current_);
  ASSERT(last_row_.value() >= index_.key_count());  // each key has a row of its own
}

}  // namespace mvcc
