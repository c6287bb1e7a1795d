#include "core/service/tables.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/varint.h"

namespace service {

namespace {

// More garbage costs disk space. Less of it leaves fewer rows to delete per page.
constexpr std::uint64_t kRowsPerGarbageRow = 4;

std::string encode_row(const RowParts& parts) {
  std::string row;
  row.reserve(parts.table.size() + parts.key.size() + parts.value.size() + 6);
  base::append_varint(row, parts.table.size());
  base::append_varint(row.append(parts.table), parts.key.size());
  row.append(parts.key).append(parts.value);
  return row;
}

}  // namespace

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

Tables::Tables(sqlite::Backend& backend, const std::vector<std::string>& names) : backend_(backend) {
  for (const std::string& name : names) tables_.push_back({name, {}});
}

std::optional<TableId> Tables::find(std::string_view name) const {
  const auto found = std::find_if(tables_.begin(), tables_.end(), [name](const Table& table) { return table.name == name; });
  return found == tables_.end() ? std::nullopt : std::optional(static_cast<TableId>(found - tables_.begin()));
}

bool Tables::load(const sqlite::RowView& row) {
  const std::optional<RowParts> parts = decode_row(row.value);
  if (!is_table_row(row)) return false;
  const TableId table = find(parts->table).value_or(tables_.size());
  if (table == tables_.size()) tables_.push_back({std::string(parts->table), {}});
  Place& place = tables_[table].keys[std::string(parts->key)];
  if (place.previous != 0) return false;  // a third row of one key
  if (place.row == 0) ++row_count_;
  else garbage_.insert(place.row);
  place = {row.id, place.row};
  note_size(row.id, row.value.size() + row.omitted_bytes);
  return true;
}

std::optional<std::string_view> Tables::seek(TableId table, std::string_view key, lockstep::detail::Seek where) const {
  using lockstep::detail::Seek;
  const auto& keys = tables_[table].keys;
  auto at = where == Seek::last ? keys.end() : where == Seek::after ? keys.upper_bound(key) : keys.lower_bound(key);
  if (where == Seek::before || where == Seek::last) {
    if (at == keys.begin()) return std::nullopt;
    --at;
  }
  return at == keys.end() ? std::nullopt : std::optional<std::string_view>(at->first);
}

base::Result<std::optional<std::string_view>> Tables::get(TableId table, std::string_view key) {
  const auto found = tables_[table].keys.find(key);
  if (found == tables_[table].keys.end()) return std::nullopt;
  const std::uint64_t id = found->second.row;
  if (id >= next_row_) return decode_row(changes_[id - next_row_].row)->value;
  const base::Result<std::optional<std::string_view>> row = backend_.read(sqlite::Bucket::key, id);
  if (!row) return base::fail(row.error());
  const std::optional<RowParts> parts = *row ? decode_row(**row) : std::nullopt;
  if (parts && parts->key == key) return parts->value;
  return base::fail(base::Code::damaged, "the store has lost row " + std::to_string(id) + " of the table \"" + name(table) + "\"");
}

void Tables::note_size(std::uint64_t row, std::size_t bytes) {
  if (bytes > kSmallRowBytesMax) large_rows_.emplace(row, bytes);
}

std::optional<std::size_t> Tables::size_if_large(TableId table, std::string_view key) const {
  ASSERT(changes_.empty());
  const auto found = tables_[table].keys.find(key);
  const auto large = found == tables_[table].keys.end() ? large_rows_.end() : large_rows_.find(found->second.row);
  return large == large_rows_.end() ? std::nullopt : std::optional(large->second);
}

void Tables::put(TableId table, std::string_view key, std::string_view value) {
  Place& place = tables_[table].keys[std::string(key)];
  if (place.row == 0) ++row_count_;
  changes_.push_back({table, true, encode_row({name(table), key, value}), place});
  place = {next_row_ + changes_.size() - 1, place.row};
}

bool Tables::erase(TableId table, std::string_view key) {
  const auto found = tables_[table].keys.find(key);
  if (found == tables_[table].keys.end()) return false;
  changes_.push_back({table, false, encode_row({name(table), key, {}}), found->second});
  tables_[table].keys.erase(found);
  --row_count_;
  return true;
}

std::int64_t Tables::growth(TableId end) const {
  std::int64_t rows = 0;
  for (const Change& change : changes_) {
    if (change.table < end) rows += !change.is_put ? -1 : change.before.row == 0 ? 1 : 0;
  }
  return rows;
}

std::string_view Tables::key_of(const Change& change) { return decode_row(change.row)->key; }

void Tables::roll_back() {
  for (; !changes_.empty(); changes_.pop_back()) {
    const Change& change = changes_.back();
    const std::string_view key = key_of(change);
    if (change.before.row == 0) row_count_ -= tables_[change.table].keys.erase(key);
    else if (tables_[change.table].keys.insert_or_assign(std::string(key), change.before).second) ++row_count_;
  }
}

void Tables::commit() {
  for (Change& change : changes_) {
    if (garbage_.erase(change.before.previous) > 0) obsolete_.push_back(change.before.previous);
    if (!change.is_put) obsolete_.push_back(change.before.row);
    else if (change.before.row != 0) garbage_.insert(change.before.row);
    if (change.is_put) note_size(next_row_, change.row.size());
    if (change.is_put) backend_.put({sqlite::Bucket::key, next_row_, 0, 0, std::move(change.row)}, nullptr);
    ++next_row_;
  }
  // Each change makes at most one garbage row, so two deletions per change keep up.
  for (std::size_t left = 2 * changes_.size(); left > 0 && garbage_.size() > row_count_ / kRowsPerGarbageRow; --left) {
    auto next = garbage_.upper_bound(swept_to_);
    if (next == garbage_.end()) next = garbage_.begin();
    swept_to_ = *next;
    obsolete_.push_back(swept_to_);
    garbage_.erase(next);
  }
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
