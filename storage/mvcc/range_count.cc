#include "storage/mvcc/range_count.h"

#include <utility>

#include "core/base/assert.h"
#include "storage/mvcc/store.h"

namespace mvcc::inline lockstep_internal {

const RecentCounts::Count* RecentCounts::nearest(const KeyRange& range, Revision at) const {
  const Count* best = nullptr;
  for (const Count& count : counts_) {
    if (count.revision != at || count.end != range.end || count.key > range.key) continue;
    if (best == nullptr || count.key > best->key) best = &count;
  }
  return best;
}

void RecentCounts::remember(Count count) {
  constexpr std::size_t kCountsMax = 128;  // so many lists may page at once
  constexpr std::size_t kKeyBytesMax = 2048;
  if (count.key.size() + count.end.size() > kKeyBytesMax) return;
  if (counts_.size() == kCountsMax) counts_.pop_front();
  counts_.push_back(std::move(count));
}

RangeCount::RangeCount(Store& store, const KeyRange& range, Revision at)
    : wanted_{std::string(range.key), std::string(range.end), at}, next_(range.key) {
  ASSERT(!range.is_single());
  const RecentCounts::Count* const known = store.recent_counts().nearest(range, at);
  // The known range must contain the start, and as an end the lowest key would mean all keys.
  if (known == nullptr || range.ends_before(range.key) || range.key == kOpenEnd) return;
  remembered_ = known->value;
  next_ = known->key;
}

std::optional<std::uint64_t> RangeCount::run_slice(Store& store, std::uint64_t keys_max) {
  const KeyRange range{next_, remembered_ ? wanted_.key : wanted_.end};
  if (std::optional<std::string> next = store.count_slice(range, wanted_.revision, keys_max, counted_)) {
    next_ = std::move(*next);
    return std::nullopt;
  }
  wanted_.value = remembered_ ? *remembered_ - counted_ : counted_;
  // The revision of an open entry may still change, or be abandoned.
  if (wanted_.revision <= store.current()) store.recent_counts().remember(wanted_);
  return wanted_.value;
}

}  // namespace mvcc
