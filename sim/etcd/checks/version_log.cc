#include "sim/etcd/checks/version_log.h"

#include <optional>

#include "core/api/membership.pb.h"
#include "core/base/number.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

std::optional<int> minor_of(const std::string& version) {
  if (version.size() <= 4 || !version.starts_with("3.") || !version.ends_with(".0")) return std::nullopt;
  return base::parse_number<int>(std::string_view(version).substr(2, version.size() - 4));
}

std::optional<DowngradeNo> refusal_of(const VersionState& state, int target) {
  if (!state.cluster) return DowngradeNo::undecided;
  if (target + 1 != *state.cluster) return DowngradeNo::wrong_target;
  if (state.target) return DowngradeNo::under_way;
  return std::nullopt;
}

bool VersionLog::replay(const ::etcd::CommandView& command, base::LogIndex index) {
  VersionState next = newest();
  if (command.kind == ::etcd::CommandKind::set_cluster_version) {
    membershippb::ClusterVersionSetRequest request;
    if (!node::parse(request, command.message)) return false;
    const std::optional<int> minor = minor_of(request.ver());
    if (!minor) return false;
    if (next.target ? *minor == *next.target : !next.cluster || *minor > *next.cluster) next.cluster = minor;
  } else if (command.kind == ::etcd::CommandKind::downgrade) {
    membershippb::DowngradeInfoSetRequest request;
    if (!node::parse(request, command.message)) return false;
    const std::optional<int> minor = minor_of(request.ver());
    if (request.enabled() && !minor) return false;
    if (request.enabled() && !refusal_of(next, *minor)) {
      next.target = minor;
      ++downgrades_;
    }
    if (!request.enabled() && (!minor || minor == next.target)) next.target.reset();
  }
  if (!(next == newest())) states_[index] = next;
  return true;
}

}  // namespace sim::etcd
