// core/service/applied_log.h: the newest entries that this process has applied, for the log API (log_api.h).
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "core/base/log_entry.h"

namespace service {

class AppliedLog {
 public:
  static constexpr std::size_t kBytesMax = 256U << 20U;

  // Call it in the order of the log. A gap stands for configuration entries, which become empty ones.
  void add(base::Entry entry) {
    while (!entries_.empty() && entries_.back().id.index.next() < entry.id.index) {
      push({{entries_.back().id.term, entries_.back().id.index.next()}, base::EntryKind::empty, nullptr});
    }
    push(std::move(entry));
    for (; bytes_ > kBytesMax; entries_.pop_front()) bytes_ -= cost(entries_.front());
  }

  // Without gaps.
  const std::deque<base::Entry>& entries() const { return entries_; }

 private:
  static std::size_t cost(const base::Entry& entry) { return 128 + entry.bytes().size(); }
  void push(base::Entry entry) { bytes_ += cost(entries_.emplace_back(std::move(entry))); }

  std::deque<base::Entry> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace service
