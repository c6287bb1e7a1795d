#include "core/etcd/state/key_ranges.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "storage/mvcc/key_range.h"

namespace etcd::inline lockstep_internal {

namespace {

std::optional<std::string> end_behind(std::string_view key, std::string_view end) {
  if (end == mvcc::kOpenEnd) return std::nullopt;
  if (!end.empty()) return std::string(end);
  return std::string(key) + '\0';  // the key's immediate successor
}

}  // namespace

void KeyRanges::add(std::string_view key, std::string_view end) {
  std::optional<std::string> own_end = end_behind(key, end);
  if (!ranges_.empty()) {
    Range& last = ranges_.back();
    ASSERT(last.begin <= key);
    if (!last.end) return;
    if (key <= *last.end) {
      if (!own_end || *own_end > *last.end) last.end = std::move(own_end);
      return;
    }
  }
  ranges_.push_back({std::string(key), std::move(own_end)});
}

const KeyRanges::Range* KeyRanges::find(std::string_view key) const {
  const auto behind = std::upper_bound(ranges_.begin(), ranges_.end(), key,
                                       [](std::string_view wanted, const Range& range) { return wanted < range.begin; });
  if (behind == ranges_.begin()) return nullptr;
  const Range& range = *std::prev(behind);
  return !range.end || key < *range.end ? &range : nullptr;
}

bool KeyRanges::covers(std::string_view key, std::string_view end) const {
  const Range* const range = find(key);
  if (range == nullptr || end.empty()) return range != nullptr;
  if (end == mvcc::kOpenEnd) return !range->end;
  // A range that ends before it begins is empty, and is allowed if its first key is.
  return !range->end || end <= *range->end;
}

bool KeyRanges::covers(const LeaseKeys& keys) const {
  for (auto key = keys.begin(); key != keys.end();) {
    const Range* const range = find(*key);
    if (range == nullptr) return false;
    key = range->end ? keys.lower_bound(*range->end) : keys.end();
  }
  return true;
}

}  // namespace etcd
