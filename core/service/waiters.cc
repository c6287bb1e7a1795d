#include "core/service/waiters.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace service {

void Waiters::park(Waiter& waiter, std::string condition, std::uint64_t session) {
  ASSERT(!condition.empty());
  leave(waiter);
  lines_[condition].parked.push_back(waiter);
  waiter.condition_ = std::move(condition);
  waiter.session_ = session;
  if (session != 0) by_session_.emplace(session, &waiter);
  ++size_;
}

void Waiters::leave(Waiter& waiter) {
  if (waiter.condition_.empty()) return;
  const auto found = lines_.find(std::exchange(waiter.condition_, {}));
  Line& line = found->second;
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
  if (line.woken == 0 && line.parked.is_empty() && line.notified.is_empty()) lines_.erase(found);
}

void Waiters::notify(const std::string& condition) {
  const auto found = lines_.find(condition);
  if (found == lines_.end()) return;
  Line& line = found->second;
  line.notified.take_all(line.parked);
  if (line.notified.is_empty()) return;
  ++line.notifications;
  wake_next(line);
}

void Waiters::wake_session(std::uint64_t session) {
  for (auto entry = by_session_.lower_bound(session); entry != by_session_.end() && entry->first == session; ++entry) {
    Waiter& waiter = *entry->second;
    if (!waiter.is_woken_) wake(lines_.at(waiter.condition_), waiter);
  }
}

void Waiters::notify_all() {
  for (const auto& line : lines_) notify(line.first);
}

void Waiters::wake_all() {
  for (auto& [condition, line] : lines_) {
    line.notified.take_all(line.parked);
    while (!line.notified.is_empty()) wake(line, line.notified.front());
  }
}

void Waiters::wake(Line& line, Waiter& waiter) {
  waiter.unlink();
  waiter.is_woken_ = true;
  ++line.woken;
  waiter.on_woken();
}

void Waiters::wake_next(Line& line) {
  while (!line.notified.is_empty() && line.woken < std::max<std::size_t>(line.notifications, 1)) wake(line, line.notified.front());
  if (line.notified.is_empty()) line.notifications = std::min(line.notifications, line.woken);
}

}  // namespace service
