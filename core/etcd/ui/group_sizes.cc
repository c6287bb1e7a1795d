#include "core/etcd/ui/group_sizes.h"

#include <algorithm>
#include <utility>

namespace etcd::inline lockstep_internal {
namespace {

// Keeps only the groups with the most bytes and the groups with the most keys.
void prune(std::vector<GroupSizes::Group>& groups) {
  using Group = GroupSizes::Group;
  const auto count = static_cast<std::ptrdiff_t>(std::min(groups.size(), GroupSizes::kGroupsMax));
  std::partial_sort(groups.begin(), groups.begin() + count, groups.end(),
                    [](const Group& a, const Group& b) { return a.size.bytes > b.size.bytes; });
  const std::ptrdiff_t both = std::min(2 * count, static_cast<std::ptrdiff_t>(groups.size()));
  std::partial_sort(groups.begin() + count, groups.begin() + both, groups.end(),
                    [](const Group& a, const Group& b) { return a.size.keys > b.size.keys; });
  groups.erase(groups.begin() + both, groups.end());
}

}  // namespace

void GroupSizes::add(std::string_view key, std::uint64_t bytes) {
  ++total_.keys;
  total_.bytes += bytes;
  const GroupNames names = groups_of(key);
  for (std::size_t level = 0; level < kGroupLevels; ++level) {
    if (names[level] != open_[level].name) {
      close(level);
      open_[level].name = names[level];
    }
    ++open_[level].size.keys;
    open_[level].size.bytes += bytes;
  }
}

void GroupSizes::close(std::size_t level) {
  Group group = std::exchange(open_[level], {});
  if (group.name.empty()) return;
  std::vector<Group>& closed = closed_[level];
  closed.push_back(std::move(group));
  if (closed.size() >= 10 * kGroupsMax) prune(closed);
}

const std::array<std::vector<GroupSizes::Group>, kGroupLevels>& GroupSizes::finish() {
  for (std::size_t level = 0; level < kGroupLevels; ++level) {
    close(level);
    prune(closed_[level]);
  }
  return closed_;
}

}  // namespace etcd
