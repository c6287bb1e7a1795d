// core/etcd/maintenance/state_comparison.h: whose state is not what the log makes, by what members remember of theirs (state/state_marks.h).
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "io/replay_hook.h"

namespace etcd {

using MemberStates = std::map<base::MemberId, std::map<base::LogIndex, base::Hash128>>;

struct StateDifference {
  base::LogIndex index;    // where it was seen
  base::MemberId member;   // whose state it is that most of the group does not have; none: no state there has a majority
  bool is_certain = true;  // false: `member` is none, and might be known if others had said what they had at that index
  std::string states;      // `8e9e05c52164694d: 2cf2…, 91bc3c398fb3c146: 2cf2…, …`
};

// Of `states`, two members at least have to remember the same index. A majority is one of the whole group, whoever has answered. Those of
// `known` are left out: it is known that they are wrong.
std::optional<StateDifference> find_difference(const MemberStates& states, std::size_t group_size, const std::set<base::MemberId>& known);

// A replay with fillers has another state than the members that it hears of, so it goes by what the recorded member found.
std::optional<StateDifference> recorded_refusal(io::ReplayHook& replay_hook, std::optional<StateDifference> found);

}  // namespace etcd
