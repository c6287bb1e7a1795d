#include "core/service/request/waiters.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

// The line has its name, and the index has each key again.
std::size_t bytes_of(const WaitLine& line) { return 2 * line.name.size() + line.links.size() * (sizeof(WaitLink) + sizeof(WaitRange)); }

}  // namespace

void Waiters::park(Waiter& waiter, Kind kind, std::string_view reads, std::uint64_t session) {
  WaitLine& line = line_of(kind, reads);
  WaitLine* const old = detach(waiter);
  line.parked.push_back(waiter);
  waiter.line_ = &line;
  waiter.session_ = session;
  if (session != 0) by_session_.emplace(session, &waiter);
  ++size_;
  // Only now, because most waiters return to their line.
  if (old != nullptr) erase_if_empty(*old);
}

void Waiters::leave(Waiter& waiter) {
  if (WaitLine* const line = detach(waiter)) erase_if_empty(*line);
}

// Returns the waiter's line, if it has one.
WaitLine* Waiters::detach(Waiter& waiter) {
  if (waiter.line_ == nullptr) return nullptr;
  WaitLine& line = *std::exchange(waiter.line_, nullptr);
  waiter.unlink();
  --size_;
  if (waiter.session_ != 0) {
    auto entry = by_session_.lower_bound(waiter.session_);
    while (entry->second != &waiter) ++entry;
    by_session_.erase(entry);
  }
  if (std::exchange(waiter.is_woken_, false)) {
    --line.woken;
    line.notifications -= std::min<std::size_t>(line.notifications, 1);
    wake_next(line);
  }
  return &line;
}

WaitLine& Waiters::line_of(Kind kind, std::string_view reads) {
  const auto [found, is_new] = lines_.try_emplace(static_cast<char>(kind) + std::string(reads));
  WaitLine& line = found->second;
  if (!is_new) return line;
  line.name = found->first;
  const std::vector<node::RangeBounds> bounds = ReadSet::decode(reads);
  loop_.budget().pay(io::Work::operation, bounds.size());
  line.links = std::vector<WaitLink>(bounds.size());
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    WaitLink& link = line.links[i];
    link.line = &line;
    link.range = &ranges_.acquire(bounds[i].first, bounds[i].second);
    link.range->links.push_back(link);
  }
  bytes_ += bytes_of(line);
  return line;
}

void Waiters::erase_if_empty(WaitLine& line) {
  if (line.woken > 0 || !line.parked.is_empty() || !line.notified.is_empty()) return;
  ASSERT(bytes_ >= bytes_of(line));
  bytes_ -= bytes_of(line);
  for (WaitLink& link : line.links) {
    link.unlink();
    ranges_.release(*link.range);
  }
  lines_.erase(lines_.find(line.name));
}

void Waiters::on_changed(TableId table, std::string_view key, bool is_put) {
  if (ranges_.is_empty()) return;
  set_wake_key(key_, table, key, limits_);
  notify_key(is_put);
}

void Waiters::on_notified(std::string_view condition) {
  if (ranges_.is_empty()) return;
  set_condition_key(key_, condition, limits_);
  notify_key(true);
}

// One entry may affect any number of lines. When they exceed its share of the turn, all lines are notified on later turns instead.
void Waiters::notify_key(bool counts) {
  if (entry_cost_ >= io::kTurnShare) return;
  io::Budget& budget = loop_.budget();
  const base::Duration before = budget.spent() - entry_cost_;
  const auto notify_range = [&](WaitRange& range) {
    for (std::size_t left = range.count; left > 0 && entry_cost_ < io::kTurnShare; --left) {
      WaitLink& link = range.links.pop_front();
      range.links.push_back(link);
      notify(*link.line, counts);
      entry_cost_ = budget.spent() - before;
    }
    return entry_cost_ < io::kTurnShare;
  };
  WaitRange* const single = ranges_.single(key_);
  const bool is_complete = (single == nullptr || notify_range(*single)) && ranges_.visit_ranges(key_, std::nullopt, notify_range);
  if (!is_complete) notify_all();
}

void Waiters::notify(WaitLine& line, bool counts) {
  loop_.budget().pay(io::Work::key_seen);
  line.notified.take_all(line.parked);
  if (line.notified.is_empty()) return;
  if (counts) ++line.notifications;
  wake_next(line);
}

void Waiters::wake_session(std::uint64_t session) {
  for (auto entry = by_session_.lower_bound(session); entry != by_session_.end() && entry->first == session; ++entry) {
    if (!entry->second->is_woken_) wake(*entry->second);
  }
}

void Waiters::notify_all() {
  sweeps_again_ = swept_to_.has_value() && !swept_to_->empty();
  if (swept_to_ || lines_.empty()) return;
  swept_to_.emplace();
  loop_.on_next_turn(hook_);
}

void Waiters::on_end_of_turn() {
  const io::Slice slice = io::Slice::beside_others(loop_.budget());
  auto next = lines_.lower_bound(*swept_to_);
  for (; next != lines_.end() && !slice.is_over(); ++next) notify(next->second, true);
  if (next == lines_.end() && !std::exchange(sweeps_again_, false)) return swept_to_.reset();
  swept_to_ = next == lines_.end() ? std::string() : next->first;
  loop_.on_next_turn(hook_);
}

void Waiters::wake(Waiter& waiter) {
  loop_.budget().pay(io::Work::operation);
  waiter.unlink();
  waiter.is_woken_ = true;
  ++waiter.line_->woken;
  waiter.on_woken();
}

void Waiters::wake_next(WaitLine& line) {
  const bool is_of_reads = Kind{line.name.front()} == Kind::read;
  const std::size_t woken_max = is_of_reads ? limits_.reads_woken_at_once : std::max<std::size_t>(line.notifications, 1);
  while (!line.notified.is_empty() && line.woken < woken_max) wake(line.notified.front());
  if (line.notified.is_empty()) line.notifications = std::min(line.notifications, line.woken);
}

}  // namespace service
