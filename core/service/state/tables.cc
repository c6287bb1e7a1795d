#include "core/service/state/tables.h"

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/base/varint.h"
#include "core/service/state/key_lookup.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

// More garbage costs disk space. Less of it leaves fewer rows to delete per page.
constexpr std::uint64_t kRowsPerGarbageRow = 2;

}  // namespace

Tables::Tables(sqlite::Backend& backend, const std::vector<std::string>& names, sqlite::BackendOptions options,
               std::size_t small_row_bytes_max)
    : backend_(backend), options_(std::move(options)), small_row_bytes_max_(small_row_bytes_max), cache_(std::make_unique<RowCache>()) {
  for (const std::string& name : names) tables_.push_back({name});
}

std::optional<TableId> Tables::find(std::string_view name) const {
  const auto found = std::find_if(tables_.begin(), tables_.end(), [name](const Table& table) { return table.name == name; });
  return found == tables_.end() ? std::nullopt : std::optional(static_cast<TableId>(found - tables_.begin()));
}

TableId Tables::find_or_add(std::string_view name) {
  const TableId table = find(name).value_or(tables_.size());
  if (table == tables_.size()) tables_.push_back({std::string(name)});
  return table;
}

// --- opening ------------------------------------------------------------------------------------------

bool Tables::load(const sqlite::RowView& row) {
  const std::optional<RowParts> parts = decode_row(row.value);
  if (!is_table_row(row)) return false;
  if (parts->table.starts_with('$') && loaded_tombstones_.add(row.id, *parts)) {
    dead_.add(row.id);
    return true;
  }
  const TableId table = find_or_add(parts->table);
  RowIds one;
  one.add_older(row.id);
  RowIds::Bytes bytes;
  loaded_key_.clear();
  base::append_varint(loaded_key_, table);
  loaded_.add(loaded_key_.append(parts->key), one.encode(bytes));
  note_size(row.id, row.value.size() + row.omitted_bytes);
  return true;
}

bool Tables::finish_loading() {
  bool is_valid = true;
  loaded_.drain([&](std::string_view key, std::span<const std::string_view> oldest_first) {
    const TableId table = *base::take_varint(key);
    RowIds rows;
    for (const std::string_view one : oldest_first | std::views::reverse) {
      const std::uint64_t id = RowIds::decode(one).newest();
      if (loaded_tombstones_.covers(id, {tables_[table].name, key, {}})) dead_.add(id);
      else if (rows.all().size() < kRowsPerKeyMax) rows.add_older(id);
      else is_valid = false;
    }
    if (rows.is_empty()) return;
    for (const std::uint64_t superseded : rows.all().subspan(1)) tables_[table].garbage.insert(superseded);
    RowIds::Bytes bytes;
    tables_[table].keys.update(key, [&](std::optional<std::string_view> /*none*/) { return rows.encode(bytes); });
    ++row_count_;
  });
  loaded_tombstones_ = {};
  return is_valid;
}

// --- reading ------------------------------------------------------------------------------------------

std::optional<std::string> Tables::seek(TableId table, std::string_view key, lockstep::detail::Seek where) const {
  const Table& own = tables_[table];
  return move_cursor(own.cursor, own.keys, key, where) ? std::optional<std::string>(own.cursor.key()) : std::nullopt;
}

std::optional<std::uint64_t> Tables::newest_row(TableId table, std::string_view key) const {
  if (const CachedRow* const cached = cache_->peek(table, key)) return cached->id;
  const std::optional<std::string_view> encoded = tables_[table].cursor.find(tables_[table].keys, key);
  return encoded ? std::optional(RowIds::newest_in(*encoded)) : std::nullopt;
}

base::Result<std::optional<std::string_view>> Tables::get(TableId table, std::string_view key, ReadKind kind, bool may_wait) {
  if (const CachedRow* const cached = cache_->find(table, key)) {
    // A leader would pass what it computes from such a row on to all members.
    if (cached->is_intact()) return cached->value();
    return base::fail(base::Code::io, "a cached row of the table \"" + name(table) + "\" has changed in memory; check this machine's RAM");
  }
  const std::optional<std::string_view> encoded = tables_[table].cursor.find(tables_[table].keys, key);
  if (!encoded) return std::nullopt;
  const std::uint64_t newest = RowIds::newest_in(*encoded);
  const base::Result<std::string_view> value = value_in(backend_.read_appended(newest, kind, may_wait), newest, name(table), key);
  if (!value) return base::fail(value.error());
  // The store keeps the pack of a small row, which is enough for a scan.
  if ((kind == ReadKind::lookup || value->size() >= options_.bulk_bytes_min) && may_cache(key, *value)) {
    cache_->add(table, key, *value).id = newest;
    evict_excess(kind);
  }
  return *value;
}

void Tables::evict_excess(ReadKind kind) {
  const std::uint64_t bytes_max = cache_limit_.after(kind, cache_->memory_bytes());
  while (cache_->memory_bytes() > bytes_max || cache_->row_count() > options_.recent_rows) evict(cache_->next_to_evict());
}

void Tables::evict(CachedRow& row) {
  catch_up_index(row);
  cache_->erase(row);
}

void Tables::reserve_if_large(TableId table, std::string_view key) {
  if (const std::optional<std::size_t> size = size_if_large(table, key)) backend_.reserve_for_read(*size);
}

void Tables::catch_up_index(CachedRow& row) {
  if (!row.is_ahead_of_index()) return;
  RowIds::Bytes bytes;
  tables_[row.table()].keys.update(row.key(), [&](std::optional<std::string_view> encoded) {
    ASSERT(encoded.has_value());
    return RowIds::decode(*encoded).with_newest(row.id).encode(bytes);
  });
  cache_->set_ahead_of_index(row, false);
}

void Tables::note_size(std::uint64_t row, std::size_t bytes) {
  if (bytes > small_row_bytes_max_) large_rows_.emplace(row, bytes);
}

std::optional<std::size_t> Tables::size_if_large(TableId table, std::string_view key) const {
  const std::optional<std::uint64_t> newest = newest_row(table, key);
  const auto large = newest ? large_rows_.find(*newest) : large_rows_.end();
  return large == large_rows_.end() ? std::nullopt : std::optional(large->second);
}

// --- snapshots ----------------------------------------------------------------------------------------

bool Tables::make_index_exact(io::Slice slice) {
  while (cache_->has_rows_ahead_of_index() && slice.take(io::Work::key_seen)) {
    CachedRow& row = cache_->next_in_circle();
    if (row.is_ahead_of_index()) backend_.budget().pay(io::Work::operation);
    catch_up_index(row);
  }
  return !cache_->has_rows_ahead_of_index();
}

std::vector<base::KeyMap> Tables::snapshot_keys(TableId end) {
  ASSERT(!cache_->has_rows_ahead_of_index());
  std::vector<base::KeyMap> keys;
  for (Table& table : std::span(tables_).first(end)) keys.push_back(table.keys.snapshot());
  return keys;
}

std::uint64_t Tables::unshared_bytes() const {
  std::uint64_t bytes = dropped_key_bytes_;
  for (const Table& table : tables_) bytes += table.keys.unshared_bytes();
  return bytes;
}

// --- writing ------------------------------------------------------------------------------------------

// Decides the fate of a key's rows. Some stay as garbage, and are added to `kept`, unless that is null. The others become obsolete.
void Tables::supersede(Table& table, std::string_view encoded, const CachedRow* cached, RowIds* kept) {
  const auto keeps = [&](std::uint64_t id) {
    const bool is_kept =
        kept != nullptr && kept->all().size() < rows_per_key_max_ && !backend_.is_in_open_batch(id) && !large_rows_.contains(id);
    if (is_kept) kept->add_older(id);
    else obsolete_.push_back(id);
    return is_kept;
  };
  const RowIds rows = RowIds::decode(encoded);
  const std::uint64_t newest = cached != nullptr ? cached->id : rows.newest();
  if (keeps(newest)) table.garbage.insert(newest);
  // The index learns only here that garbage has been deleted.
  for (const std::uint64_t id : rows.all().subspan(1)) {
    if (table.garbage.contains(id) && !keeps(id)) table.garbage.erase(id);
  }
}

bool Tables::put_in_index(TableId table, std::string_view key, std::uint64_t id, const CachedRow* cached) {
  bool existed = false;
  RowIds::Bytes bytes;
  tables_[table].keys.update(key, [&](std::optional<std::string_view> encoded) {
    RowIds after;
    after.add_older(id);
    existed = encoded.has_value();
    if (existed) supersede(tables_[table], *encoded, cached, &after);
    return after.encode(bytes);
  });
  if (!existed) ++row_count_;
  sweep(tables_[table]);
  return existed;
}

bool Tables::put(TableId table, const RowParts& parts, std::string_view row, bool caches) {
  const std::uint64_t id = next_row_++;
  CachedRow* cached = cache_->peek(table, parts.key);
  const bool is_cached = (caches || cached != nullptr) && may_cache(parts.key, parts.value);

  // The new row takes the place of one that the store will never see, so the key's garbage stays the same.
  const bool is_only_cached = is_cached && cached != nullptr && !keeps_index_exact_ && backend_.is_in_open_batch(cached->id);
  if (is_only_cached) obsolete_.push_back(cached->id);
  const bool existed = is_only_cached || put_in_index(table, parts.key, id, cached);

  if (cached != nullptr && !is_cached) cache_->erase(*cached);
  if (is_cached) {
    cached = cached != nullptr ? &cache_->set_value(*cached, parts.value) : &cache_->add(table, parts.key, parts.value);
    cached->id = id;
    cache_->set_ahead_of_index(*cached, is_only_cached);
    evict_excess(ReadKind::lookup);
  }

  note_size(id, row.size());
  if (row.size() > small_row_bytes_max_) backend_.append_owned(id, std::string(row));
  else backend_.append(id, row);
  return existed;
}

// Takes the key out of the index and the cache, and makes its rows obsolete.
bool Tables::remove(TableId table, std::string_view key) {
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  if (!encoded) return false;
  CachedRow* const cached = cache_->peek(table, key);
  supersede(tables_[table], *encoded, cached, nullptr);
  if (cached != nullptr) cache_->erase(*cached);
  tables_[table].keys.erase(key);
  --row_count_;
  return true;
}

bool Tables::erase(TableId table, std::string_view key) {
  ++next_row_;
  const std::size_t earlier_count = obsolete_.size();
  if (!remove(table, key)) return false;
  if (tables_[table].deletes_at_once) {
    obsolete_at_once_.append_range(std::span(obsolete_).subspan(earlier_count));
    obsolete_.resize(earlier_count);
  }
  sweep(tables_[table]);
  return true;
}

// A change makes at most one garbage row, so two deletions for each keep up.
void Tables::sweep(Table& table) {
  for (int left = 2; left > 0 && table.garbage.size() > table.keys.size() / kRowsPerGarbageRow; --left) {
    table.swept_to = table.garbage.take_next(table.swept_to);
    obsolete_.push_back(table.swept_to);
  }
}

void Tables::discard(std::uint64_t row) {
  backend_.discard(sqlite::Bucket::key, row);
  if (!large_rows_.empty()) large_rows_.erase(row);
}

void Tables::delete_obsolete_rows() {
  constexpr std::size_t kKeptCapacityMax = 1U << 16U;
  const std::optional<std::uint64_t> tombstone = std::exchange(tombstone_row_, std::nullopt);
  if (tombstone && obsolete_.size() > backend_.discards_max()) kill_obsolete_rows(*tombstone);
  for (const std::uint64_t row : obsolete_) discard(row);
  for (const std::uint64_t row : obsolete_at_once_) discard(row);
  if (obsolete_.capacity() > kKeptCapacityMax) base::release(obsolete_);
  obsolete_.clear();
  obsolete_at_once_.clear();
}

// --- dead rows ----------------------------------------------------------------------------------------

// It leaves the rows that the store will never see.
void Tables::kill_obsolete_rows(std::uint64_t tombstone) {
  backend_.budget().pay(io::Work::key_seen, obsolete_.size());
  std::ranges::sort(obsolete_);
  const auto end = std::ranges::partition_point(obsolete_, [this](std::uint64_t id) { return !backend_.is_in_open_batch(id); });
  const std::span<const std::uint64_t> stored(obsolete_.begin(), end);
  if (stored.size() <= backend_.discards_max()) return;
  backend_.append_local(tombstone, rows_tombstone(stored));
  for (const std::uint64_t id : stored) dead_.add(id);
  dead_.add(tombstone);
  obsolete_.erase(obsolete_.begin(), end);
}

bool Tables::evict_some_of(TableId table) {
  if (!cache_->has_rows(table)) return false;
  CachedRow& row = cache_->next_in_circle();
  if (row.table() == table) evict(row);
  return true;
}

void Tables::kill(TableId table, std::string_view key) {
  ASSERT(obsolete_.empty());
  remove(table, key);
  for (const std::uint64_t id : obsolete_) dead_.add(id);
  obsolete_.clear();
}

void Tables::drop(TableId table, bool with_deadlines) {
  ASSERT(!cache_->has_rows(table));
  Table& dropped = tables_[table];
  row_count_ -= dropped.keys.size();
  dropped_key_bytes_ += dropped.keys.unshared_bytes() + dropped.keys.memory_bytes();
  dropped.cursor.forget();
  dead_.add_table(std::exchange(dropped.keys, {}), std::exchange(dropped.garbage, {}));
  backend_.append_local(next_row_, table_tombstone(dropped.name, with_deadlines));
  dead_.add(next_row_++);
}

bool Tables::free_dead_row() {
  if (dead_.is_empty()) return false;
  if (const std::optional<std::uint64_t> row = dead_.take(backend_.budget())) {
    backend_.budget().pay(io::Work::row_copied);
    discard(*row);
  }
  return true;
}

bool Tables::free_garbage_row() {
  const auto table = std::ranges::find_if(tables_, [](const Table& one) { return one.garbage.size() > 0; });
  if (table == tables_.end()) return false;
  backend_.budget().pay(io::Work::row_copied);
  table->swept_to = table->garbage.take_next(table->swept_to);
  discard(table->swept_to);
  return true;
}

std::uint64_t Tables::key_memory_bytes() const {
  std::uint64_t bytes = 0;
  for (const Table& table : tables_) bytes += table.keys.memory_bytes();
  return bytes;
}

// --- invariants ---------------------------------------------------------------------------------------

void Tables::check_invariants() const {
  std::uint64_t key_count = 0;
  for (const Table& table : tables_) key_count += table.keys.size();
  ASSERT(key_count == row_count_);
  ASSERT(cache_->row_count() <= row_count_);
}

void Tables::check_key(TableId table, std::string_view key) const {
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  const CachedRow* const cached = cache_->peek(table, key);
  ASSERT(encoded || cached == nullptr);
  if (!encoded) return;

  const std::uint64_t indexed = RowIds::decode(*encoded).newest();
  ASSERT(indexed < next_row_);
  ASSERT(!tables_[table].garbage.contains(indexed));
  if (cached == nullptr) return;
  ASSERT(cached->id >= indexed);
  ASSERT(cached->is_ahead_of_index() == (cached->id != indexed));
}

}  // namespace service
