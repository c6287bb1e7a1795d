#include "core/service/state/draft.h"

#include <absl/hash/hash.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::Seek;

bool is_backward(Seek where) { return where == Seek::before || where == Seek::last; }

}  // namespace

// Abseil seeds the hash of its own view in each process, so that clients cannot choose keys that collide.
Draft::Wanted::Wanted(TableId its_table, std::string_view its_key)
    : hash(absl::Hash<absl::string_view>()({its_key.data(), its_key.size()}) + its_table), table(its_table), key(its_key) {}

// --- reading ------------------------------------------------------------------------------------------

std::size_t Draft::table_count() const { return applied_.table_count(); }
const std::string& Draft::name(TableId table) const { return applied_.name(table); }
std::optional<TableId> Draft::find(std::string_view name) const { return applied_.find(name); }

const Draft::Change* Draft::newest(TableId table, std::string_view key) const {
  if (!has_changes(table)) return nullptr;
  const auto found = newest_.find(Wanted(table, key));
  return found != newest_.end() ? found->change : nullptr;
}

// Only the oldest change of a key lacks the answer, and no change that is applied before it touches that key.
bool Draft::has_existed(const Change& change) const {
  return change.existed ? *change.existed : applied_.contains(change.table, change.key());
}

void Draft::count(const Change& change) const {
  change.existed = has_existed(change);
  tables_[change.table].added_count += added_count_of(change);
}

void Draft::begin_counting(TableId table) const {
  if (std::exchange(tables_[table].is_counted, true)) return;
  for (const Change& change : changes_) {
    if (change.table == table) count(change);
  }
}

std::size_t Draft::size(TableId table) const {
  if (!has_changes(table)) return applied_.size(table);
  begin_counting(table);
  return static_cast<std::size_t>(static_cast<std::int64_t>(applied_.size(table)) + tables_[table].added_count);
}

bool Draft::contains(TableId table, std::string_view key) const {
  const Change* const change = newest(table, key);
  return change != nullptr ? change->is_put : applied_.contains(table, key);
}

base::Result<std::optional<std::string_view>> Draft::get(TableId table, std::string_view key, ReadKind kind, bool may_wait) {
  const Change* const change = newest(table, key);
  if (change == nullptr) return applied_.get(table, key, kind, may_wait);
  return change->is_put ? std::optional(change->value()) : std::nullopt;
}

void Draft::reserve_for(TableId table, std::string_view key) { applied_.reserve_for(table, key); }

std::optional<std::string> Draft::seek(TableId table, std::string_view key, Seek where) const {
  if (!has_changes(table)) return applied_.seek(table, key, where);
  std::optional<std::string> applied = seek_applied(table, key, where);
  std::optional<std::string> created = seek_created(table, key, where);
  const bool is_created_nearer = created && (!applied || (is_backward(where) ? *created > *applied : *created < *applied));
  return is_created_nearer ? std::move(created) : std::move(applied);
}

std::optional<std::string> Draft::seek_applied(TableId table, std::string_view key, Seek where) const {
  const auto is_erased = [&](const std::optional<std::string>& found) {
    const Change* const change = found ? newest(table, *found) : nullptr;
    return change != nullptr && !change->is_put;
  };
  auto& jumps = tables_[table].jumps[is_backward(where) ? 1 : 0];
  std::optional<std::string> next = applied_.seek(table, key, where);
  std::vector<std::string> passed;
  while (next && is_erased(next)) {
    const std::string& erased = passed.emplace_back(std::move(*next));
    const auto jump = jumps.find(erased);
    next = jump != jumps.end() ? jump->second : applied_.seek(table, erased, is_backward(where) ? Seek::before : Seek::after);
  }
  for (std::string& erased : passed) jumps.insert_or_assign(std::move(erased), next);
  return next;
}

std::optional<std::string> Draft::seek_created(TableId table, std::string_view key, Seek where) const {
  if (!tables_[table].is_scanned) begin_scans(table);
  const auto& created = tables_[table].created;
  auto found = where == Seek::last ? created.end() : where == Seek::after ? created.upper_bound(key) : created.lower_bound(key);
  if (!is_backward(where)) return found != created.end() ? std::optional(*found) : std::nullopt;
  return found != created.begin() ? std::optional(*std::prev(found)) : std::nullopt;
}

void Draft::begin_scans(TableId table) const {
  begin_counting(table);
  tables_[table].is_scanned = true;
  for (const Change& change : changes_) {
    if (change.table == table && change.is_put && change.is_newest) tables_[table].created.emplace(change.key());
  }
}

// --- writing ------------------------------------------------------------------------------------------

bool Draft::erase(TableId table, std::string_view key) {
  if (!contains(table, key)) return false;
  add(table, key, {}, false);
  return true;
}

// The key or the value may be a view into the cache or into another change, and neither moves here.
void Draft::add(TableId table, std::string_view key, std::string_view value, bool is_put) {
  const RowParts parts{name(table), key, value};
  const Wanted wanted(table, key);
  Change& change = changes_.emplace_back();
  change.row.resize_and_overwrite(encoded_size(parts), [&parts](char* bytes, std::size_t size) {
    encode_row(parts, {bytes, size});
    return size;
  });
  change.key_size = key.size();
  change.value_size = value.size();
  change.hash = wanted.hash;
  change.table = static_cast<std::uint32_t>(table);
  change.is_put = is_put;

  const Slot& slot = *newest_.lazy_emplace(wanted, [&change](const auto& construct) { construct(Slot{&change}); });
  if (slot.change != &change) {
    change.previous = std::exchange(slot.change, &change);
    change.previous->is_newest = false;
    change.existed = change.previous->is_put;
    change.is_cached = change.previous->is_cached;
  } else {
    change.is_cached = is_put && applied_.cache().peek(table, key) != nullptr;
    if (!is_put || change.is_cached) change.existed = true;
  }

  if (table >= tables_.size()) tables_.resize(table + 1);
  Table& own = tables_[table];
  ++own.change_count;
  if (own.is_counted) count(change);
  if (own.is_scanned && !has_existed(change)) own.created.emplace(key);
  if (own.is_scanned && !is_put) own.created.erase(change.key());
  ++open_count_;
  row_bytes_ += change.row.size();
}

// Takes a change out of all counts, before it leaves the queue at either end.
void Draft::forget(const Change& change) {
  Table& own = tables_[change.table];
  --own.change_count;
  row_bytes_ -= change.row.size();
  if (!own.is_counted) return;
  own.added_count -= added_count_of(change);
  if (!own.is_scanned || added_count_of(change) == 0) return;
  for (auto& jumps : own.jumps) jumps.clear();
}

void Draft::roll_back() {
  for (; open_count_ > 0; --open_count_) {
    Change& change = changes_.back();
    forget(change);
    const auto slot = newest_.find(Slot{&change});
    if (change.previous != nullptr) {
      slot->change = change.previous;
      change.previous->is_newest = true;
    } else {
      newest_.erase(slot);
    }
    if (Table& own = tables_[change.table]; own.is_scanned) {
      if (change.previous != nullptr && has_existed(change)) own.created.emplace(change.key());
      else own.created.erase(change.key());
    }
    changes_.pop_back();
  }
}

void Draft::drop_applied() {
  ASSERT(open_count_ == 0);
  ASSERT(!changes_.empty());
  // The changes have left the processor's cache while their entry was replicated.
  constexpr std::size_t kAhead = 8;
  if (changes_.size() > 2 * kAhead) {
    __builtin_prefetch(&changes_[2 * kAhead].hash);
    newest_.prefetch(Slot{&changes_[kAhead]});
  }
  Change& change = changes_.front();
  forget(change);
  if (change.is_newest) {
    newest_.erase(Slot{&change});
    if (Table& own = tables_[change.table]; !own.created.empty()) own.created.erase(change.key());
  }
  changes_.pop_front();
}

void Draft::clear() {
  newest_.clear();
  changes_.clear();
  tables_.clear();
  open_count_ = 0;
  row_bytes_ = 0;
}

// --- the open transaction -----------------------------------------------------------------------------

std::int64_t Draft::growth(TableId end) const {
  std::int64_t rows = 0;
  for (const Change& change : open_changes()) {
    if (change.table < end) rows += added_count_of(change);
  }
  return rows;
}

void Draft::reopen(std::size_t count) {
  ASSERT(open_count_ <= count && count <= changes_.size());
  open_count_ = count;
}

std::size_t Draft::written_bytes(const std::function<bool(TableId)>& counts) const {
  std::size_t bytes = 0;
  for (const Change& change : open_changes()) {
    if (change.is_put && counts(change.table)) bytes += change.key_size + change.value_size;
  }
  return bytes;
}

base::Result<std::size_t> Draft::added_bytes(const std::function<bool(TableId)>& counts, std::size_t weight) {
  std::size_t added = weight * written_bytes(counts);
  for (const Change& change : open_changes()) {
    if (added == 0) break;
    if (!counts(change.table) || !has_existed(change)) continue;
    const base::Result<std::optional<std::string_view>> replaced =
        change.previous != nullptr ? std::optional(change.previous->value()) : applied_.get(change.table, change.key());
    if (!replaced) return base::fail(replaced.error());
    added -= std::min(added, change.key_size + replaced->value_or("").size());
  }
  return added;
}

void Draft::check_invariants() const {
  ASSERT(open_count_ <= changes_.size());
  std::size_t change_count = 0;
  for (const Table& table : tables_) {
    change_count += table.change_count;
    ASSERT(table.created.size() <= table.change_count);
    ASSERT((table.is_counted && table.change_count > 0) || table.added_count == 0);
    ASSERT(table.is_counted || !table.is_scanned);
  }
  ASSERT(change_count == changes_.size());
  ASSERT(newest_.size() <= changes_.size());
  ASSERT(changes_.empty() == (row_bytes_ == 0));
}

}  // namespace service
