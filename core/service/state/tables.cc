#include "core/service/state/tables.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/base/varint.h"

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
    is_valid = is_valid && oldest_first.size() <= kRowsPerKeyMax;
    if (!is_valid) return;
    const TableId table = *base::take_varint(key);
    RowIds rows;
    for (auto one = oldest_first.rbegin(); one != oldest_first.rend(); ++one) rows.add_older(RowIds::decode(*one).newest());
    for (const std::uint64_t superseded : rows.all().subspan(1)) tables_[table].garbage.insert(superseded);
    RowIds::Bytes bytes;
    tables_[table].keys.update(key, [&](std::optional<std::string_view> /*none*/) { return rows.encode(bytes); });
    ++row_count_;
  });
  return is_valid;
}

// --- reading ------------------------------------------------------------------------------------------

std::optional<std::string> Tables::seek(TableId table, std::string_view key, lockstep::detail::Seek where) const {
  using lockstep::detail::Seek;
  const base::KeyMap& keys = tables_[table].keys;
  switch (where) {
    case Seek::at_or_after: return keys.first_at_or_after(key);
    case Seek::after: return keys.first_after(key);
    case Seek::before: return keys.last_before(key);
    case Seek::last: break;
  }
  return keys.last_before(std::nullopt);
}

std::optional<std::uint64_t> Tables::newest_row(TableId table, std::string_view key) const {
  if (const CachedRow* const cached = cache_->peek(table, key)) return cached->id;
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  return encoded ? std::optional(RowIds::decode(*encoded).newest()) : std::nullopt;
}

base::Result<std::optional<std::string_view>> Tables::get(TableId table, std::string_view key, ReadKind kind) {
  if (const CachedRow* const cached = cache_->find(table, key)) {
    // A leader would pass what it computes from such a row on to all members.
    if (cached->is_intact()) return cached->value();
    return base::fail(base::Code::io, "a cached row of the table \"" + name(table) + "\" has changed in memory; check this machine's RAM");
  }
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  if (!encoded) return std::nullopt;
  const std::uint64_t newest = RowIds::decode(*encoded).newest();
  const base::Result<std::string_view> value = value_in(newest, table, key, kind);
  if (!value) return base::fail(value.error());
  if (may_cache(key, *value)) {
    cache_->add(table, key, *value).id = newest;
    evict_excess(kind);
  }
  return *value;
}

void Tables::evict_excess(ReadKind kind) {
  const std::uint64_t bytes_max = cache_limit_.after(kind, cache_->memory_bytes());
  while (cache_->memory_bytes() > bytes_max || cache_->row_count() > options_.recent_rows) {
    CachedRow& row = cache_->next_to_evict();
    if (row.is_ahead_of_index) set_newest_row(row.table(), row.key(), row.id);
    cache_->erase(row);
  }
}

void Tables::set_newest_row(TableId table, std::string_view key, std::uint64_t id) {
  RowIds::Bytes bytes;
  tables_[table].keys.update(key, [&](std::optional<std::string_view> encoded) {
    ASSERT(encoded.has_value());
    return RowIds::decode(*encoded).with_newest(id).encode(bytes);
  });
}

base::Result<std::string_view> Tables::value_in(std::uint64_t id, TableId table, std::string_view key, ReadKind kind) {
  const base::Result<std::optional<std::string_view>> row = backend_.read_appended(id, kind);
  if (!row) return base::fail(row.error());
  const std::optional<RowParts> parts = *row ? decode_row(**row) : std::nullopt;
  if (parts && parts->key == key) return parts->value;
  return base::fail(base::Code::damaged, "the store has lost row " + std::to_string(id) + " of the table \"" + name(table) + "\"");
}

void Tables::note_size(std::uint64_t row, std::size_t bytes) {
  if (bytes > small_row_bytes_max_) large_rows_.emplace(row, bytes);
}

std::optional<std::size_t> Tables::size_if_large(TableId table, std::string_view key) const {
  const std::optional<std::uint64_t> newest = newest_row(table, key);
  const auto large = newest ? large_rows_.find(*newest) : large_rows_.end();
  return large == large_rows_.end() ? std::nullopt : std::optional(large->second);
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
  const bool is_only_cached = is_cached && cached != nullptr && backend_.is_in_open_batch(cached->id);
  if (is_only_cached) obsolete_.push_back(cached->id);
  const bool existed = is_only_cached || put_in_index(table, parts.key, id, cached);

  if (cached != nullptr && !is_cached) cache_->erase(*cached);
  if (is_cached) {
    cached = cached != nullptr ? &cache_->set_value(*cached, parts.value) : &cache_->add(table, parts.key, parts.value);
    cached->id = id;
    cached->is_ahead_of_index = is_only_cached;
    evict_excess(ReadKind::lookup);
  }

  note_size(id, row.size());
  if (row.size() > small_row_bytes_max_) backend_.append_owned(id, std::string(row));
  else backend_.append(id, row);
  return existed;
}

bool Tables::erase(TableId table, std::string_view key) {
  ++next_row_;
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  if (!encoded) return false;
  CachedRow* const cached = cache_->peek(table, key);
  supersede(tables_[table], *encoded, cached, nullptr);
  if (cached != nullptr) cache_->erase(*cached);
  tables_[table].keys.erase(key);
  --row_count_;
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

void Tables::delete_obsolete_rows() {
  for (const std::uint64_t row : obsolete_) {
    backend_.discard(sqlite::Bucket::key, row);
    if (!large_rows_.empty()) large_rows_.erase(row);
  }
  obsolete_.clear();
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
  ASSERT(cached->is_ahead_of_index == (cached->id != indexed));
}

}  // namespace service
