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
  if (const CachedRow* const cached = cache_->find(table, key)) return cached->value();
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
  if (id >= next_row_) return changes_[id - next_row_].value();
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
  ASSERT(changes_.empty());
  const std::optional<std::uint64_t> newest = newest_row(table, key);
  const auto large = newest ? large_rows_.find(*newest) : large_rows_.end();
  return large == large_rows_.end() ? std::nullopt : std::optional(large->second);
}

// --- writing ------------------------------------------------------------------------------------------

// The key or the value may be a view into the cache, so the callers use only the change's copies afterwards.
Tables::Change& Tables::add_change(TableId table, std::string_view key, std::string_view value) {
  const RowParts parts{name(table), key, value};
  const std::size_t size = encoded_size(parts);
  Change& change = changes_.emplace_back();
  change.table = static_cast<std::uint32_t>(table);
  change.key_size = key.size();
  change.value_size = value.size();
  if (size > small_row_bytes_max_) change.large_row = std::make_unique<std::string>(size, '\0');
  const std::span<char> row = change.large_row ? std::span<char>(*change.large_row) : changed_rows_.allocate(size);
  encode_row(parts, row);
  change.row = {row.data(), row.size()};
  return change;
}

// The index learns only here that garbage has been deleted.
RowIds Tables::undeleted_rows(TableId table, std::string_view encoded, const CachedRow* cached) const {
  const RowIds rows = RowIds::decode(encoded);
  RowIds undeleted;
  undeleted.add_older(cached != nullptr ? cached->id : rows.newest());
  for (const std::uint64_t id : rows.all().subspan(1)) {
    if (tables_[table].garbage.contains(id)) undeleted.add_older(id);
  }
  return undeleted;
}

// Sets `is_kept`, and returns the key's rows after a put of the row `id`.
RowIds Tables::choose_garbage(Change& change, std::uint64_t id) const {
  RowIds after;
  after.add_older(id);
  for (std::size_t i = 0; i < change.before.all().size(); ++i) {
    const std::uint64_t older = change.before.all()[i];
    const bool is_deleted_now = is_unwritten(older) || large_rows_.contains(older);
    change.is_kept[i] = !is_deleted_now && after.all().size() < rows_per_key_max_;
    if (change.is_kept[i]) after.add_older(older);
  }
  return after;
}

void Tables::put(TableId table, std::string_view key, std::string_view value) {
  const std::uint64_t id = next_row_ + changes_.size();
  Change& change = add_change(table, key, value);
  change.is_put = true;
  CachedRow* const cached = cache_->peek(table, change.key());
  const bool stays_cached = cached != nullptr && may_cache(change.key(), change.value());

  // The new row takes the place of one that the store will never see, so the key's garbage stays the same.
  change.is_only_cached = stays_cached && is_unwritten(cached->id);
  if (change.is_only_cached) change.before.add_older(cached->id);
  else put_in_index(change, id, cached);

  if (stays_cached) {
    cached->id = id;
    cached->is_ahead_of_index = change.is_only_cached;
    cache_->set_value(*cached, change.value());
    evict_excess(ReadKind::lookup);
  } else if (cached != nullptr) {
    cache_->erase(*cached);
  }
}

void Tables::put_in_index(Change& change, std::uint64_t id, const CachedRow* cached) {
  RowIds::Bytes bytes;
  tables_[change.table].keys.update(change.key(), [&](std::optional<std::string_view> encoded) {
    if (encoded) change.before = undeleted_rows(change.table, *encoded, cached);
    return choose_garbage(change, id).encode(bytes);
  });
  if (change.before.is_empty()) ++row_count_;
  else update_garbage(change, false);
}

bool Tables::erase(TableId table, std::string_view key) {
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  if (!encoded) return false;
  Change& change = add_change(table, key, {});
  CachedRow* const cached = cache_->peek(table, key);
  change.before = undeleted_rows(table, *encoded, cached);
  if (cached != nullptr) cache_->erase(*cached);
  tables_[table].keys.erase(change.key());
  --row_count_;
  update_garbage(change, false);
  return true;
}

// The key's last row becomes garbage if the key still lists it. Garbage that it no longer lists is deleted with the commit.
void Tables::update_garbage(const Change& change, bool is_undone) {
  RowSet& garbage = tables_[change.table].garbage;
  for (std::size_t i = 0; i < change.before.all().size(); ++i) {
    const std::uint64_t id = change.before.all()[i];
    const bool was_garbage = i > 0;
    const bool is_garbage = change.is_kept[i];
    if (was_garbage == is_garbage) continue;
    if (is_undone ? was_garbage : is_garbage) garbage.insert(id);
    else garbage.erase(id);
  }
}

// --- the open transaction -----------------------------------------------------------------------------

std::int64_t Tables::growth(TableId end) const {
  std::int64_t rows = 0;
  for (const Change& change : changes_) {
    if (change.table < end) rows += !change.is_put ? -1 : change.before.is_empty() ? 1 : 0;
  }
  return rows;
}

base::Result<std::size_t> Tables::added_bytes(const std::function<bool(TableId)>& counts) {
  std::size_t added = 0;
  for (const Change& change : changes_) {
    if (change.is_put && counts(change.table)) added += change.key().size() + change.value().size();
  }
  for (const Change& change : changes_) {
    if (added == 0) break;
    if (change.before.is_empty() || !counts(change.table)) continue;
    const base::Result<std::string_view> replaced = value_in(change.before.newest(), change.table, change.key(), ReadKind::scan);
    if (!replaced) return base::fail(replaced.error());
    added -= std::min(added, change.key().size() + replaced->size());
  }
  return added;
}

std::size_t Tables::changed_bytes() const {
  std::size_t bytes = 0;
  for (const Change& change : changes_) bytes += sizeof change + change.row.size();
  return bytes;
}

std::uint64_t Tables::key_memory_bytes() const {
  std::uint64_t bytes = 0;
  for (const Table& table : tables_) bytes += table.keys.memory_bytes();
  return bytes;
}

void Tables::roll_back() {
  for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) undo(*change);
  end_transaction();
}

// The cache has lost the old value, so the row leaves it, and the index gets the old ID.
void Tables::undo(const Change& change) {
  const std::string_view key = change.key();
  if (CachedRow* const cached = cache_->peek(change.table, key)) cache_->erase(*cached);
  if (change.is_only_cached) return set_newest_row(change.table, key, change.before.newest());

  base::KeyMap& keys = tables_[change.table].keys;
  row_count_ -= keys.size();
  RowIds::Bytes bytes;
  if (change.before.is_empty()) keys.erase(key);
  else keys.update(key, [&](std::optional<std::string_view> /*encoded*/) { return change.before.encode(bytes); });
  row_count_ += keys.size();
  update_garbage(change, true);
}

void Tables::end_transaction() {
  changes_.clear();
  changed_rows_.clear();
}

// A change makes at most one garbage row, so two deletions for each keep up.
void Tables::sweep(Table& table) {
  for (int left = 2; left > 0 && table.garbage.size() > table.keys.size() / kRowsPerGarbageRow; --left) {
    table.swept_to = table.garbage.take_next(table.swept_to);
    obsolete_.push_back(table.swept_to);
  }
}

void Tables::commit() {
  for (Change& change : changes_) {
    for (std::size_t i = 0; i < change.before.all().size(); ++i) {
      if (!change.is_kept[i]) obsolete_.push_back(change.before.all()[i]);
    }
    if (change.is_put) {
      note_size(next_row_, change.row.size());
      if (change.large_row) backend_.append_owned(next_row_, std::move(*change.large_row));
      else backend_.append(next_row_, change.row);
    }
    ++next_row_;
    if (!change.is_only_cached) sweep(tables_[change.table]);
  }
  end_transaction();
}

void Tables::delete_obsolete_rows() {
  ASSERT(changes_.empty());
  for (const std::uint64_t row : obsolete_) {
    backend_.discard(sqlite::Bucket::key, row);
    if (!large_rows_.empty()) large_rows_.erase(row);
  }
  obsolete_.clear();
}

// --- invariants ---------------------------------------------------------------------------------------

void Tables::check_invariants() const {
  std::uint64_t key_count = 0;
  for (const Table& table : tables_) key_count += table.keys.size();
  ASSERT(key_count == row_count_);
  ASSERT(cache_->row_count() <= row_count_);
  std::uint64_t id = next_row_;
  for (const Change& change : changes_) check_changed_key(change, id++);
}

// `id` is the change's. A later change of the same key may have superseded it.
void Tables::check_changed_key(const Change& change, std::uint64_t id) const {
  const Table& table = tables_[change.table];
  const std::optional<std::string_view> encoded = table.keys.find(change.key());
  const CachedRow* const cached = cache_->peek(change.table, change.key());
  ASSERT(encoded || cached == nullptr);
  if (!encoded) return;

  // The key exists, so its newest row is this put or a later one.
  const RowIds indexed = RowIds::decode(*encoded);
  const std::uint64_t newest = cached != nullptr ? cached->id : indexed.newest();
  ASSERT(newest >= id);
  ASSERT(newest < next_row_ + changes_.size());
  const Change& put = changes_[newest - next_row_];
  ASSERT(put.is_put);
  ASSERT(put.table == change.table);
  ASSERT(put.key() == change.key());
  ASSERT(!table.garbage.contains(indexed.newest()));
  if (cached == nullptr) return;
  ASSERT(cached->value() == put.value());
  ASSERT(cached->is_ahead_of_index == (indexed.newest() != newest));
}

}  // namespace service
