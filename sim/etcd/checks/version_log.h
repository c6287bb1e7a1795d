// sim/etcd/checks/version_log.h: the cluster version and the downgrade target after each log entry (behaviour reference §7.4, §8.5).
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "core/etcd/command.h"

namespace sim::etcd::inline lockstep_internal {

// All versions are 3.N. The fields hold N.
struct VersionState {
  std::optional<int> cluster;  // nullopt: not decided yet
  std::optional<int> target;   // the downgrade target; nullopt: no downgrade
  friend bool operator==(const VersionState&, const VersionState&) = default;
};

// Why a request to downgrade to 3.`target` is rejected.
enum class DowngradeNo : std::uint8_t { undecided, wrong_target, under_way };
std::optional<DowngradeNo> refusal_of(const VersionState& state, int target);

// The minor number of a version such as `3.6.0`; nullopt for any other text.
std::optional<int> minor_of(const std::string& version);

class VersionLog {
 public:
  // Returns false if the command cannot be parsed.
  bool replay(const ::etcd::CommandView& command, base::LogIndex index);

  // The state after this entry.
  const VersionState& at(base::LogIndex index) const { return std::prev(states_.upper_bound(index))->second; }
  const VersionState& newest() const { return states_.rbegin()->second; }
  // Keyed by the first index of each state.
  const std::map<base::LogIndex, VersionState>& states() const { return states_; }
  std::uint64_t downgrades() const { return downgrades_; }

 private:
  std::map<base::LogIndex, VersionState> states_{{base::LogIndex(), VersionState()}};
  std::uint64_t downgrades_ = 0;
};

}  // namespace sim::etcd
