// core/node/maintenance/state_comparison.h: finds the member whose state has diverged, from the hashes that members remember
// (state/state_hashes.h).
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "io/replay_hook.h"

namespace node::inline lockstep_internal {

using MemberStates = std::map<base::MemberId, std::map<base::LogIndex, base::Hash128>>;

// The index of the snapshot that each member's state comes from (Machine::copied_at()). A copy has whatever its sender had, so it does not
// count for a majority about anything up to that index.
using CopiedStates = std::map<base::MemberId, base::LogIndex>;

struct StateDifference {
  base::LogIndex index;    // where it was seen
  base::MemberId member;   // the member that differs from the majority; none if no state has a majority
  bool is_certain = true;  // false: `member` is none, but more responses might identify it
  std::string states;      // `8e9e05c52164694d: 2cf2…, 91bc3c398fb3c146: 2cf2…, …`
};

// Compares the indices that at least two members remember. A majority is counted over the whole cluster, not over the members that
// responded. Members in `known` are already known to be corrupt, and are skipped. `learners` are among the `group_size` members, and
// do not count for a majority.
std::optional<StateDifference> find_difference(const MemberStates& states, std::size_t group_size, const std::set<base::MemberId>& known,
                                               const std::set<base::MemberId>& learners = {}, const CopiedStates& copies = {});

// The voters that agree at the newest index that a majority of them remembers. Empty unless they are a majority.
std::set<base::MemberId> agreeing_majority(const MemberStates& states, const std::set<base::MemberId>& voters);

// The newest index that all of these members remember with the same state; 0 if there is none.
base::LogIndex last_equal_index(const MemberStates& states, const std::set<base::MemberId>& known);

// A replay of a redacted recording has a different state than its peers, so it uses the result that the recorded member found.
std::optional<StateDifference> recorded_difference(io::ReplayHook& replay_hook, std::optional<StateDifference> found);

}  // namespace node
