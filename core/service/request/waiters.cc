#include "core/service/request/waiters.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

// The line has its name, and the index has each key twice.
std::size_t bytes_of(const WaitLine& line) {
  constexpr std::size_t kMapNodeBytes = 96;
  return 3 * line.name.size() + sizeof(WaitLine) + kMapNodeBytes +
         line.links.size() * (sizeof(WaitLink) + sizeof(WaitRange) + kMapNodeBytes);
}

}  // namespace

void Waiters::park(Waiter& waiter, Kind kind, std::string_view reads, std::uint64_t session) {
  WaitLine& line = line_of(kind, reads);
  WaitLine* const old = detach(waiter, false);
  line.parked.push_back(waiter);
  waiter.line_ = &line;
  waiter.session_ = session;
  if (session != 0) by_session_.emplace(session, &waiter);
  ++size_;
  // Only now, because most waiters return to their line.
  if (old != nullptr) erase_if_empty(*old);
}

void Waiters::leave(Waiter& waiter) {
  if (WaitLine* const line = detach(waiter, true)) erase_if_empty(*line);
}

// Returns the waiter's line, if it has one.
WaitLine* Waiters::detach(Waiter& waiter, bool has_left) {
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
    line.streak = has_left ? line.streak + 1 : 0;
    wake_next(line);
  }
  return &line;
}

WaitLine& Waiters::line_of(Kind kind, std::string_view reads) {
  std::string name = static_cast<char>(kind) + std::string(reads);
  if (bytes_ >= exact_bytes_max_ && !lines_.contains(name)) name = static_cast<char>(kind) + ReadSet::coarsen(reads, limits_);
  const auto [found, is_new] = lines_.try_emplace(std::move(name));
  WaitLine& line = found->second;
  if (!is_new) return line;
  line.name = found->first;
  const std::vector<node::RangeBounds> bounds = ReadSet::decode(line.name.substr(1));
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
  set_wake_key(key_, table, key);
  mark_ranges(is_put);
}

void Waiters::on_notified(std::string_view condition) {
  if (ranges_.is_empty()) return;
  set_condition_key(key_, condition);
  mark_ranges(true);
}

// Any number of ranges may contain a key. If they would cost more than the entry itself, all lines are notified instead.
void Waiters::mark_ranges(bool counts) {
  constexpr std::int64_t kMarksPerChange = 25;
  if (marks_left_ < 0) return;
  marks_left_ += kMarksPerChange;
  const auto mark = [&](WaitRange& range) {
    loop_.budget().pay(io::Work::key_seen);
    range.due.take_all(range.links);
    if (counts) ++range.new_count;
    if (!range.is_linked()) changed_.push_back(range);
    return --marks_left_ >= 0;
  };
  if (WaitRange* const single = ranges_.single(key_)) mark(*single);
  if (!ranges_.visit_ranges(key_, std::nullopt, mark)) notify_all();
}

void Waiters::on_entry_end() {
  marks_left_ = kMarksPerEntry;
  if (!changed_.is_empty()) notify_some();
}

void Waiters::notify_some() {
  const io::Slice slice = io::Slice::beside_others(loop_.budget());
  while (!changed_.is_empty() && !slice.is_over()) {
    // The ranges take turns, or one that changes all the time would keep the others waiting.
    WaitRange& range = changed_.pop_front();
    if (range.due.is_empty()) {
      range.new_count = 0;
      continue;
    }
    changed_.push_back(range);
    WaitLink& link = range.due.pop_front();
    range.links.push_back(link);
    notify(*link.line, range.new_count);
  }
  if (swept_to_) sweep(slice);
  if (!changed_.is_empty() || swept_to_) loop_.on_next_turn(hook_);
}

void Waiters::notify(WaitLine& line, std::size_t new_count) {
  loop_.budget().pay(io::Work::key_seen);
  line.notified.take_all(line.parked);
  if (line.notified.is_empty()) return;
  line.notifications += new_count;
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

// Each call takes at least one step, so that a stream of changes cannot keep the sweep from ending.
void Waiters::sweep(const io::Slice& slice) {
  auto next = lines_.lower_bound(*swept_to_);
  for (bool is_first = true; next != lines_.end() && (std::exchange(is_first, false) || !slice.is_over()); ++next) notify(next->second, 1);
  if (next == lines_.end() && !std::exchange(sweeps_again_, false)) return swept_to_.reset();
  swept_to_ = next == lines_.end() ? std::string() : next->first;
}

void Waiters::wake(Waiter& waiter) {
  loop_.budget().pay(io::Work::operation);
  waiter.unlink();
  waiter.is_woken_ = true;
  ++waiter.line_->woken;
  waiter.on_woken();
}

void Waiters::wake_next(WaitLine& line) {
  constexpr std::size_t kWritesWokenMax = 1024;  // they share one sync, and more would make the turn long
  const bool is_of_reads = Kind{line.name.front()} == Kind::read;
  const std::size_t writes_max = std::clamp<std::size_t>(std::max(line.notifications, line.streak / 2), 1, kWritesWokenMax);
  const std::size_t woken_max = is_of_reads ? limits_.reads_woken_at_once : writes_max;
  while (!line.notified.is_empty() && line.woken < woken_max) wake(line.notified.front());
  if (!line.notified.is_empty()) return;
  line.notifications = std::min(line.notifications, line.woken);
  line.streak = 0;
}

}  // namespace service
