// storage/mvcc/overtaken.h: how a scan in slices gets to its end although compactions make it begin anew.
#pragma once

#include <algorithm>
#include <cstdint>

namespace mvcc::inline lockstep_internal {

// How many steps a slice may have is multiplied by this: by four each time that the scan began anew. Whoever compacts faster than small slices
// get on cannot keep it at work for ever, as long as its steps fit into overtaken_shares(). Requires: begun_count > 0, the first beginning
// included.
constexpr std::uint64_t overtaken_factor(unsigned begun_count) {
  constexpr unsigned kPowerMax = 12;  // enough for anything
  return std::uint64_t{1} << (2 * std::min(begun_count - 1, kPowerMax));
}

// How many shares of a turn (io/slice.h) such a slice has at most, however often the scan began anew: others may have had theirs in the same
// turn, and no turn is longer than io::kTurnMax. So a scan that takes a second needs a second between two compactions.
constexpr std::uint64_t overtaken_shares(unsigned begun_count) { return std::min<std::uint64_t>(overtaken_factor(begun_count), 2); }

}  // namespace mvcc
