#include "storage/sqlite/key_table.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "storage/sqlite/pack_format.h"
#include "storage/sqlite/schema.h"

namespace sqlite::inline lockstep_internal {

namespace {

constexpr std::size_t kRowsPerInsert = 16;  // SQLite then starts and ends fewer statements

// How many of the first IDs one statement should delete.
std::size_t count_neighbours(std::span<const std::uint64_t> ids) {
  constexpr std::uint64_t kMaskBits = 63;
  constexpr std::uint64_t kGapMax = 12;  // an estimate of how many skipped rows cost as much as another search
  std::size_t count = 1;
  while (count < ids.size() && ids[count] - ids.front() < kMaskBits && ids[count] - ids[count - 1] <= kGapMax) ++count;
  return count;
}

Statement& bind_mask(Statement& statement, std::span<const std::uint64_t> ids) {
  std::int64_t mask = 0;
  for (const std::uint64_t id : ids) mask |= std::int64_t{1} << (id - ids.front());
  return statement.bind(1, static_cast<std::int64_t>(ids.front())).bind(2, static_cast<std::int64_t>(ids.back())).bind(3, mask);
}

}  // namespace

// A stale inner page can hide the row. It would stay, still match the sum of all rows, and bring a deleted key back in a snapshot.
base::Error lost_row_error(std::uint64_t id) {
  return {base::Code::damaged, "the store has lost row " + std::to_string(id) + ", which was to be deleted"};
}

KeyTable::KeyTable(Store& store, Connection& connection, const BackendOptions& options)
    : store_(store),
      connection_(connection),
      options_(options),
      volumes_(store, options.volume_bytes, options.volume_buffer_bytes),
      values_(store, ReadsIn::job) {}

base::Status KeyTable::prepare() {
  return connection_.prepare_all({{put_, put_sql(Bucket::key)},
                                  {append_, append_keys_sql(kRowsPerInsert)},
                                  {erase_, erase_sql(Bucket::key)},
                                  {select_, select_sql(Bucket::key)},
                                  {select_from_, select_from_sql(Bucket::key)},
                                  {select_masked_, select_masked_keys_sql()},
                                  {erase_masked_, erase_masked_keys_sql()},
                                  {erase_range_, erase_key_range_sql()},
                                  {put_pack_, put_pack_sql()}});
}

base::Result<base::Hash128> KeyTable::load(std::uint64_t page_count, RowVisitor& visitor) {
  base::Hash128 sum;
  const auto on_row = [&](const RowView& stored, bool is_reference) -> base::Status {
    if (stored.bucket == Bucket::key) last_id_ = stored.id;
    if (!is_reference) {
      sum.add(hash(stored));
      visitor.on_row(stored);
      return {};
    }
    const base::Result<BulkReference> reference = parse_reference(stored);
    if (!reference) return base::fail(reference.error());
    const base::Result<RowView> row = options_.opens_with_bulks ? values_.read(stored, *reference) : outline_of(stored, *reference);
    if (!row) return base::fail(row.error());
    volumes_.add(stored.id, *reference);
    sum.add(reference->hash);
    visitor.on_row(*row);
    return {};
  };
  base::Status done = walk_store(store_, connection_, page_count, on_row);
  values_.close_files();
  if (done) done = volumes_.open();
  if (!done) return base::fail(done.error());
  return sum;
}

base::Status KeyTable::put(const RowView& row, bool may_use_volume) {
  if (row.id <= last_id_) {
    if (base::Status inserted = insert_appended(); !inserted) return inserted;
    if (const auto erased = erase(row.id); !erased) return base::fail(erased.error());
  }
  last_id_ = std::max(last_id_, row.id);
  const bool may_have_bulk = may_use_volume && row.value.size() >= options_.bulk_bytes_min;
  const std::string_view bulk = may_have_bulk ? options_.bulk_of(row.value) : std::string_view();
  if (bulk.size() >= options_.bulk_bytes_min) return put_reference(row, bulk, Volumes::Age::fresh);
  appended_.push_back(row);
  return appended_.size() < kRowsPerInsert ? base::Status() : insert_appended();
}

base::Status KeyTable::pack(const RowView& row, bool may_use_volume) {
  // Each deletion writes its pack again. With fewer rows, that costs more than the pack has saved.
  constexpr std::uint64_t kRowsPerPackMin = 6;
  const bool is_small = row.value.size() < std::min(options_.pack_bytes / kRowsPerPackMin, options_.bulk_bytes_min);
  if (!is_small || packed_bytes_ + row.value.size() > options_.pack_bytes) {
    if (base::Status inserted = insert_pack(); !inserted) return inserted;
  }
  if (!is_small) return put(row, may_use_volume);
  packed_.push_back(row);
  packed_bytes_ += row.value.size();
  return {};
}

base::Status KeyTable::insert_pack() {
  if (packed_.empty()) return {};
  const RowView last = packed_.back();
  const bool is_alone = packed_.size() == 1;
  pack_.clear();
  for (const RowView& row : packed_) append_to_pack(pack_, last.id, row);
  packed_.clear();
  packed_bytes_ = 0;
  if (is_alone) return put(last, false);

  if (base::Status inserted = insert_appended(); !inserted) return inserted;  // rows in order fill their pages
  last_id_ = last.id;
  has_packed_ = true;
  return put_pack_.bind(1, static_cast<std::int64_t>(last.id)).bind(2, pack_).run();
}

base::Status KeyTable::insert_appended() {
  base::Status done;
  if (appended_.size() == kRowsPerInsert) {
    for (std::size_t i = 0; i < kRowsPerInsert; ++i) bind_row(append_, appended_[i], i);
    done = append_.run();
  } else {
    for (std::size_t i = 0; i < appended_.size() && done; ++i) done = bind_row(put_, appended_[i]).run();
  }
  appended_.clear();
  return done;
}

base::Status KeyTable::flush(std::uint64_t unsynced_max) {
  base::Status inserted = insert_pack();
  if (inserted) inserted = insert_appended();
  return inserted ? volumes_.flush(unsynced_max) : inserted;
}

void KeyTable::roll_back() {
  appended_.clear();
  packed_.clear();
  packed_bytes_ = 0;
  volumes_.roll_back();
}

base::Status KeyTable::put_reference(const RowView& row, std::string_view bulk, Volumes::Age age) {
  if (base::Status inserted = insert_appended(); !inserted) return inserted;  // rows in order fill their pages
  BulkReference reference;
  base::Crc32c crc;
  crc.add(row.value);
  reference.crc = crc.value();
  reference.hash = hash(row);
  reference.head = row.value.substr(0, static_cast<std::size_t>(bulk.data() - row.value.data()));
  reference.tail = row.value.substr(reference.head.size() + bulk.size());
  if (base::Status appended = volumes_.append(age, row.id, bulk, reference); !appended) return appended;
  reference_.clear();
  append_reference(reference_, reference);
  return bind_reference(put_, row, reference_).run();
}

base::Result<std::optional<base::Hash128>> KeyTable::erase(std::uint64_t id) {
  if (id > last_id_) return std::nullopt;  // such as a row that was put and deleted within one batch
  if (!appended_.empty() && id >= appended_.front().id) {
    if (base::Status inserted = insert_appended(); !inserted) return base::fail(inserted.error());
  }
  const base::Result<bool> found = select_.bind(1, static_cast<std::int64_t>(id)).step();
  if (!found) return base::fail(found.error());
  if (!*found) return std::nullopt;
  const base::Result<base::Hash128> erased = release(select_);
  select_.reset();
  if (!erased) return base::fail(erased.error());
  if (base::Status done = erase_.bind(1, static_cast<std::int64_t>(id)).run(); !done) return base::fail(done.error());
  return *erased;
}

base::Result<base::Hash128> KeyTable::release(const Statement& select) {
  constexpr std::uint64_t kCellOverheadBytes = 12;
  const bool is_reference = has_reference(Bucket::key, select);
  const RowView stored = row_view(Bucket::key, select);
  discarded_bytes_ += stored.value.size() + kCellOverheadBytes;
  if (!is_reference) return hash(stored);
  const base::Result<BulkReference> reference = parse_reference(stored);
  if (!reference) return base::fail(reference.error());
  if (base::Status released = volumes_.release(*reference); !released) return base::fail(released.error());
  return reference->hash;
}

base::Status KeyTable::discard(std::span<const std::uint64_t> ids, base::Hash128& sum) {
  ASSERT(appended_.empty());
  ASSERT(std::ranges::adjacent_find(ids, std::greater_equal<>()) == ids.end());
  // A row is usually stored in the same way as the one before it.
  bool expects_pack = false;
  bool has_missed = false;
  while (!ids.empty()) {
    const base::Result<std::size_t> count =
        expects_pack ? discard_from_pack(ids, sum) : discard_neighbours(ids.first(count_neighbours(ids)), sum);
    (expects_pack ? select_from_ : select_masked_).reset();
    if (!count) return base::fail(count.error());
    if (*count == 0 && has_missed) return base::fail(lost_row_error(ids.front()));
    has_missed = *count == 0;
    if (has_missed) expects_pack = !expects_pack;
    ids = ids.subspan(*count);
  }
  return {};
}

base::Result<std::size_t> KeyTable::discard_neighbours(std::span<const std::uint64_t> ids, base::Hash128& sum) {
  bind_mask(select_masked_, ids);
  std::size_t count = 0;
  for (; count < ids.size(); ++count) {
    const base::Result<bool> found = select_masked_.step();
    if (!found) return base::fail(found.error());
    if (!*found || static_cast<std::uint64_t>(select_masked_.integer(0)) != ids[count] || is_pack(Bucket::key, select_masked_)) break;
    const base::Result<base::Hash128> released = release(select_masked_);
    if (!released) return base::fail(released.error());
    sum.remove(*released);
  }
  select_masked_.reset();
  if (count == 0) return count;

  if (base::Status erased = bind_mask(erase_masked_, ids.first(count)).run(); !erased) return base::fail(erased.error());
  // SQLite searches again after it has merged pages. A stale page can then lead it to other rows than the scan above saw.
  if (static_cast<std::size_t>(sqlite3_changes(connection_.handle())) != count) return base::fail(lost_row_error(ids.front()));
  return count;
}

// The rest of the pack keeps its ID. SQLite merges nearly empty pages after a deletion, but not after an update, so packs need no cleaning.
base::Result<std::size_t> KeyTable::discard_from_pack(std::span<const std::uint64_t> ids, base::Hash128& sum) {
  const base::Result<bool> found = select_from_.bind(1, static_cast<std::int64_t>(ids.front())).step();
  if (!found) return base::fail(found.error());
  std::size_t count = 0;
  if (!*found || !is_pack(Bucket::key, select_from_)) return count;
  const RowView stored = row_view(Bucket::key, select_from_);
  pack_.clear();
  for (PackReader pack(stored); !pack.is_at_end();) {
    const base::Result<RowView> row = pack.next();
    if (!row) return base::fail(row.error());
    if (count < ids.size() && row->id == ids[count]) {
      sum.remove(hash(*row));
      ++count;
    } else {
      append_to_pack(pack_, stored.id, *row);
    }
  }
  select_from_.reset();
  if (count == 0) return count;

  discarded_bytes_ += stored.value.size() - pack_.size();
  const auto pack_id = static_cast<std::int64_t>(stored.id);
  if (base::Status erased = erase_.bind(1, pack_id).run(); !erased) return base::fail(erased.error());
  if (sqlite3_changes(connection_.handle()) != 1) return base::fail(lost_row_error(ids.front()));
  if (pack_.empty()) return count;
  if (base::Status inserted = put_pack_.bind(1, pack_id).bind(2, pack_).run(); !inserted) return base::fail(inserted.error());
  return count;
}

template <typename Visit>
base::Result<bool> KeyTable::scan(std::uint64_t& next, std::uint64_t last, std::uint64_t volume, std::uint64_t bytes, const Visit& visit) {
  const auto run = [&]() -> base::Result<bool> {
    select_from_.bind(1, static_cast<std::int64_t>(next));
    for (std::uint64_t read = 0; read < bytes; ++next) {
      const base::Result<bool> found = select_from_.step();
      if (!found) return base::fail(found.error());
      if (!*found) return true;
      const bool is_reference = has_reference(Bucket::key, select_from_);
      const RowView stored = row_view(Bucket::key, select_from_);
      if (stored.id > last) return true;
      next = stored.id;
      read += stored.value.size();
      if (!is_reference) continue;
      const base::Result<BulkReference> reference = parse_reference(stored);
      if (!reference) return base::fail(reference.error());
      if (volume != 0 && reference->volume != volume) continue;
      const base::Result<RowView> row = values_.read(stored, *reference);
      if (!row) return base::fail(row.error());
      read += reference->size;
      visit(*row, *reference);
    }
    return false;
  };
  base::Result<bool> is_at_end = run();
  select_from_.reset();
  values_.close_files();
  return is_at_end;
}

base::Status KeyTable::clean(std::uint64_t volume, std::uint64_t bytes) {
  struct Survivor {
    Row row;
    std::size_t bulk_at = 0;
    BulkReference reference;  // without its views
  };
  std::vector<Survivor> survivors;  // the table must not change under the scan
  const auto keep = [&](const RowView& row, const BulkReference& reference) {
    Survivor& one = survivors.emplace_back();
    one.row = {row.bucket, row.id, row.main, row.sub, std::string(row.value)};
    one.bulk_at = reference.head.size();
    one.reference.volume = volume;
    one.reference.size = reference.size;
  };
  volumes_.close(volume);
  std::uint64_t next = volumes_.at(volume).first_id;
  const base::Result<bool> is_at_end = scan(next, volumes_.at(volume).last_id, volume, bytes, keep);
  if (!is_at_end) return base::fail(is_at_end.error());
  for (const Survivor& one : survivors) {
    const RowView row = one.row.view();
    if (base::Status released = volumes_.release(one.reference); !released) return released;
    if (base::Status put = put_reference(row, row.value.substr(one.bulk_at, one.reference.size), Volumes::Age::old); !put) return put;
  }
  volumes_.advance(volume, next);
  if (*is_at_end && volumes_.at(volume).live_bytes > 0)
    return base::fail(base::Code::damaged, "the store has lost a row that refers to " + store_.path(volume_name(volume)));
  return {};
}

base::Result<std::vector<KeyTable::StoredRow>> KeyTable::take_stored(std::optional<std::uint64_t>& next, std::uint64_t bytes) {
  std::vector<StoredRow> rows;
  select_from_.bind(1, static_cast<std::int64_t>(*next));
  for (std::uint64_t read = 0; read < bytes && next;) {
    const base::Result<bool> found = select_from_.step();
    if (!found) {
      select_from_.reset();
      return base::fail(found.error());
    }
    next.reset();
    if (!*found) break;
    StoredRow& one = rows.emplace_back(Row(), is_pack(Bucket::key, select_from_), has_reference(Bucket::key, select_from_));
    const RowView stored = row_view(Bucket::key, select_from_);
    one.row = {stored.bucket, stored.id, stored.main, stored.sub, std::string(stored.value)};
    read += stored.value.size() + sizeof(std::uint64_t);
    if (stored.id < INT64_MAX) next = stored.id + 1;
  }
  select_from_.reset();
  if (rows.empty()) return rows;

  erase_range_.bind(1, static_cast<std::int64_t>(rows.front().row.id)).bind(2, static_cast<std::int64_t>(rows.back().row.id));
  if (base::Status erased = erase_range_.run(); !erased) return base::fail(erased.error());
  // As in discard_neighbours().
  if (static_cast<std::size_t>(sqlite3_changes(connection_.handle())) != rows.size())
    return base::fail(lost_row_error(rows.front().row.id));
  return rows;
}

base::Status KeyTable::insert_again(const StoredRow& stored, bool may_pack) {
  const RowView row = stored.row.view();
  if (stored.is_reference) {
    base::Status inserted = insert_pack();
    if (inserted) inserted = insert_appended();
    return inserted ? bind_reference(put_, row, row.value).run() : inserted;
  }
  if (!stored.is_pack) return may_pack ? pack(row, false) : put(row, false);

  // A store with packs has only rows that may be packed.
  for (PackReader reader(row); !reader.is_at_end();) {
    const base::Result<RowView> packed = reader.next();
    if (!packed) return base::fail(packed.error());
    if (base::Status done = pack(*packed, false); !done) return done;
  }
  return {};
}

base::Status KeyTable::repack(std::optional<std::uint64_t>& next, std::uint64_t bytes, bool may_pack) {
  ASSERT(appended_.empty() && packed_.empty());
  const base::Result<std::vector<StoredRow>> rows = take_stored(next, bytes);
  if (!rows) return base::fail(rows.error());

  // None of these rows exists now, so put() need not look for them.
  const std::uint64_t last_id = std::exchange(last_id_, 0);
  base::Status done;
  for (const StoredRow& stored : *rows) {
    if (done && !stored.is_pack && !may_pack) done = insert_pack();
    if (done) done = insert_again(stored, may_pack);
  }
  if (done) done = insert_pack();
  if (done) done = insert_appended();
  last_id_ = last_id;
  // After an error they would point into `rows`.
  appended_.clear();
  packed_.clear();
  packed_bytes_ = 0;
  return done;
}

base::Status KeyTable::verify(std::uint64_t& next, std::uint64_t bytes) {
  base::Result<bool> is_at_end = true;
  if (volumes_.totals().live_bytes > 0) is_at_end = scan(next, last_id_, 0, bytes, [](const RowView&, const BulkReference&) {});
  if (!is_at_end) return base::fail(is_at_end.error());
  if (*is_at_end) next = 0;
  return {};
}

}  // namespace sqlite
