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

std::string encode_row(const RowParts& parts) {
  std::string row;
  row.reserve(parts.table.size() + parts.key.size() + parts.value.size() + 6);
  base::append_varint(row, parts.table.size());
  base::append_varint(row.append(parts.table), parts.key.size());
  row.append(parts.key).append(parts.value);
  return row;
}

std::optional<RowParts> decode_row(std::string_view row) {
  RowParts parts;
  for (std::string_view* const part : {&parts.table, &parts.key}) {
    const std::optional<std::uint64_t> size = base::take_varint(row);
    if (!size || *size > row.size()) return std::nullopt;
    *part = row.substr(0, *size);
    row.remove_prefix(*size);
  }
  parts.value = row;
  return parts;
}

bool is_table_row(const sqlite::RowView& row) { return row.id != 0 && row.main == 0 && row.sub == 0 && decode_row(row.value); }

std::string_view bulk_of(std::string_view row) { return decode_row(row).value_or(RowParts()).value; }

// The open batch is half full on average, and half of its changes are deletions. Deleting an older row would write its page again.
std::uint64_t recent_row_count(const sqlite::BackendOptions& options) { return (options.batch_rows + 3) / 4; }

Tables::Tables(sqlite::Backend& backend, const std::vector<std::string>& names, std::uint64_t recent_row_count,
               std::size_t small_row_bytes_max)
    : backend_(backend), recent_row_count_(recent_row_count), small_row_bytes_max_(small_row_bytes_max) {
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
  std::vector<base::KeyMap::Builder> builders;
  builders.reserve(tables_.size());
  for (Table& table : tables_) builders.emplace_back(table.keys);

  bool is_valid = true;
  loaded_.drain([&](std::string_view key, std::span<const std::string_view> oldest_first) {
    is_valid = is_valid && oldest_first.size() <= kRowsPerKeyMax;
    if (!is_valid) return;
    const TableId table = *base::take_varint(key);
    RowIds rows;
    for (auto one = oldest_first.rbegin(); one != oldest_first.rend(); ++one) rows.add_older(RowIds::decode(*one).newest());
    for (const std::uint64_t superseded : rows.all().subspan(1)) tables_[table].garbage.insert(superseded);
    RowIds::Bytes bytes;
    builders[table].add(key, rows.encode(bytes));
    ++row_count_;
  });
  for (base::KeyMap::Builder& builder : builders) builder.finish();
  return is_valid;
}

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
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  return encoded ? std::optional(RowIds::decode(*encoded).newest()) : std::nullopt;
}

base::Result<std::optional<std::string_view>> Tables::get(TableId table, std::string_view key) {
  const std::optional<std::uint64_t> newest = newest_row(table, key);
  if (!newest) return std::nullopt;
  const base::Result<std::string_view> value = value_in(*newest, table, key);
  if (!value) return base::fail(value.error());
  return *value;
}

base::Result<std::string_view> Tables::value_in(std::uint64_t id, TableId table, std::string_view key) {
  if (id >= next_row_) return decode_row(changes_[id - next_row_].row)->value;
  const base::Result<std::optional<std::string_view>> row = backend_.read(sqlite::Bucket::key, id);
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

// The index learns only here that garbage has been deleted.
RowIds Tables::undeleted_rows(TableId table, std::string_view encoded) const {
  const RowIds rows = RowIds::decode(encoded);
  if (rows.newest() >= next_row_) return rows;  // the open transaction has checked them
  RowIds undeleted;
  for (const std::uint64_t id : rows.all()) {
    if (id == rows.newest() || tables_[table].garbage.contains(id)) undeleted.add_older(id);
  }
  return undeleted;
}

RowIds Tables::rows_after_put(const RowIds& before) const {
  RowIds after;
  after.add_older(next_row_ + changes_.size());
  for (const std::uint64_t id : before.all()) {
    const bool is_recent = id + recent_row_count_ >= next_row_;
    const bool is_deleted_now = is_recent || large_rows_.contains(id);
    if (!is_deleted_now && after.all().size() < rows_per_key_max_) after.add_older(id);
  }
  return after;
}

void Tables::put(TableId table, std::string_view key, std::string_view value) {
  // The key or the value may be a view into `changes_`.
  Change change{table, encode_row({name(table), key, value}), {}, {}};
  RowIds::Bytes bytes;
  tables_[table].keys.update(key, [&](std::optional<std::string_view> encoded) {
    if (encoded) change.before = undeleted_rows(table, *encoded);
    change.after = rows_after_put(change.before);
    return change.after.encode(bytes);
  });
  if (change.before.is_empty()) ++row_count_;
  changes_.push_back(std::move(change));
}

bool Tables::erase(TableId table, std::string_view key) {
  const std::optional<std::string_view> encoded = tables_[table].keys.find(key);
  if (!encoded) return false;
  Change change{table, encode_row({name(table), key, {}}), undeleted_rows(table, *encoded), {}};
  tables_[table].keys.erase(key);
  --row_count_;
  changes_.push_back(std::move(change));
  return true;
}

std::int64_t Tables::growth(TableId end) const {
  std::int64_t rows = 0;
  for (const Change& change : changes_) {
    if (change.table < end) rows += !change.is_put() ? -1 : change.before.is_empty() ? 1 : 0;
  }
  return rows;
}

base::Result<std::size_t> Tables::added_bytes(const std::function<bool(TableId)>& counts) {
  std::size_t added = 0;
  for (const Change& change : changes_) {
    if (change.is_put() && counts(change.table)) added += key_of(change).size() + bulk_of(change.row).size();
  }
  for (const Change& change : changes_) {
    if (added == 0) break;
    if (change.before.is_empty() || !counts(change.table)) continue;
    const base::Result<std::string_view> replaced = value_in(change.before.newest(), change.table, key_of(change));
    if (!replaced) return base::fail(replaced.error());
    added -= std::min(added, key_of(change).size() + replaced->size());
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

std::string_view Tables::key_of(const Change& change) { return decode_row(change.row)->key; }

void Tables::roll_back() {
  for (; !changes_.empty(); changes_.pop_back()) {
    const Change& change = changes_.back();
    base::KeyMap& keys = tables_[change.table].keys;
    row_count_ -= keys.size();
    RowIds::Bytes bytes;
    if (change.before.is_empty()) keys.erase(key_of(change));
    else keys.update(key_of(change), [&](std::optional<std::string_view> /*encoded*/) { return change.before.encode(bytes); });
    row_count_ += keys.size();
  }
}

// The key's last row becomes garbage, and the rows that the key no longer lists must be deleted now.
void Tables::release_rows(const Change& change) {
  RowSet& garbage = tables_[change.table].garbage;
  for (const std::uint64_t id : change.before.all()) {
    const bool was_garbage = id != change.before.newest();
    if (change.after.contains(id)) {
      if (!was_garbage) garbage.insert(id);
      continue;
    }
    if (was_garbage) garbage.erase(id);
    obsolete_.push_back(id);
  }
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
    release_rows(change);
    if (change.is_put()) {
      ASSERT(change.after.newest() == next_row_);
      note_size(next_row_, change.row.size());
      backend_.put({sqlite::Bucket::key, next_row_, 0, 0, std::move(change.row)}, nullptr);
    }
    ++next_row_;
  }
  // Only now, because the changes list garbage that must not be deleted twice.
  for (const Change& change : changes_) sweep(tables_[change.table]);
  changes_.clear();
}

void Tables::delete_obsolete_rows() {
  ASSERT(changes_.empty());
  for (const std::uint64_t row : obsolete_) {
    backend_.discard(sqlite::Bucket::key, row);
    large_rows_.erase(row);
  }
  obsolete_.clear();
}

}  // namespace service
