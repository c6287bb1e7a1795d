#include "core/service/state/pending_state.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/service/state/idempotency_keys.h"

namespace service::inline lockstep_internal {

bool PendingState::is_followed_by(base::EntryId next) const {
  const Entry& last = entries_.back();
  ASSERT(last.id < next);  // Raft has taken every evaluated entry
  return !last.is_last && last.id.term == next.term && last.id.index.next() == next.index;
}

void PendingState::begin_entry(const Header& applied) {
  ASSERT(rows_.open_changes().empty());
  ASSERT(!schema_);
  if (is_empty()) {
    ASSERT(rows_.changes().empty());
    header_ = applied;
  }
  earlier_count_ = rows_.changes().size();
  earlier_bytes_ = rows_.row_bytes();
}

std::optional<lockstep::Time> PendingState::expiry_of_key(std::uint64_t id) const {
  const auto found = key_expiries_.find(id);
  return found != key_expiries_.end() ? std::optional(found->second) : std::nullopt;
}

void PendingState::commit(bool tracks_erased_keys) {
  ++header_.write_count;
  for (const Draft::Change& change : rows_.open_changes()) {
    if (change.table != key_table_) continue;
    const auto [expiry, id] = split_key_row(change.key());
    if (change.is_put) key_expiries_[id] = expiry;
    else if (tracks_erased_keys) header_.keys_erased_until = std::max(header_.keys_erased_until, expiry);
  }
  rows_.commit();
}

void PendingState::roll_back_entry(const Header& before) {
  reopen_entry();
  rows_.roll_back();
  header_ = before;
  schema_.reset();
}

void PendingState::end_entry(base::EntryId id, bool is_last, EntryReports reports) {
  ASSERT(rows_.open_changes().empty());
  ASSERT(is_empty() || is_followed_by(id));
  ASSERT(is_last || !schema_);
  schema_.reset();
  entries_.push_back({id, rows_.changes().size() - earlier_count_, is_last, std::move(reports)});
}

EntryReports PendingState::drop_applied() {
  ASSERT(!is_empty());
  for (std::size_t left = entries_.front().change_count; left > 0; --left) {
    if (const Draft::Change& change = rows_.changes().front(); change.table == key_table_ && change.is_put) {
      const auto [expiry, id] = split_key_row(change.key());
      if (expiry_of_key(id) == expiry) key_expiries_.erase(id);
    }
    rows_.drop_applied();
  }
  EntryReports reports = std::move(entries_.front().reports);
  entries_.pop_front();
  return reports;
}

void PendingState::clear() {
  rows_.clear();
  schema_.reset();
  key_expiries_.clear();
  entries_.clear();
}

}  // namespace service
