#include "core/etcd/tracing/busy_groups.h"

#include <algorithm>
#include <chrono>

namespace etcd::inline lockstep_internal {
namespace {

constexpr base::Duration kHalfLife = std::chrono::minutes(10);

void count(BusyGroups::Requests& requests, bool is_write) {
  ++requests.all;
  requests.writes += is_write ? 1 : 0;
}

void halve(BusyGroups::Requests& requests) {
  requests.all /= 2;
  requests.writes /= 2;
}

}  // namespace

// SplitMix64; the mean of the distances is that of [1, 2 * kRequestsForOne).
bool BusyGroups::draw_next() {
  state_ += 0x9e3779b97f4a7c15U;
  std::uint64_t number = state_;
  number = (number ^ (number >> 30U)) * 0xbf58476d1ce4e5b9U;
  number = (number ^ (number >> 27U)) * 0x94d049bb133111ebU;
  until_next_ = 1 + static_cast<std::uint32_t>((number ^ (number >> 31U)) % (2 * kRequestsForOne - 1));
  return true;
}

void BusyGroups::add(std::string_view key, bool is_write, base::Instant now) {
  age(now);
  count(total_, is_write);
  const GroupNames names = groups_of(key);
  for (std::size_t at = 0; at < kGroupLevels && !names[at].empty(); ++at) {
    Level& level = levels_[at];
    auto found = level.find(names[at]);
    if (found == level.end()) {
      Requests begun;
      if (level.size() >= kGroupsMax) {
        const auto least =
            std::min_element(level.begin(), level.end(), [](const auto& a, const auto& b) { return a.second.all < b.second.all; });
        begun = least->second;
        level.erase(least);
      }
      found = level.emplace(names[at], begun).first;
    }
    count(found->second, is_write);
  }
}

void BusyGroups::age(base::Instant now) {
  for (; now - halved_at_ >= kHalfLife && total_.all > 0; halved_at_ = halved_at_ + kHalfLife) {
    halve(total_);
    for (Level& level : levels_) {
      for (auto& group : level) halve(group.second);
      std::erase_if(level, [](const auto& group) { return group.second.all == 0; });
    }
  }
  if (total_.all == 0) halved_at_ = now;
}

}  // namespace etcd
