#include "sim/etcd/checks/check_oracle.h"

#include <algorithm>

#include "core/etcd/errors.h"
#include "core/node/parse.h"
#include "core/replica/command.h"

namespace sim::etcd::inline lockstep_internal {

void CheckOracle::on_committed(const base::Entry& entry) {
  committed_ = entry.id.index;
  if (entry.kind != base::EntryKind::command) return;
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  const std::optional<::etcd::CommandView> command = record ? ::etcd::decode_command(record->bytes) : std::nullopt;
  if (!command) return;  // the KV oracle reports this
  if (!versions_.replay(*command, entry.id.index))
    findings_.safety(kName, "a committed cluster version or downgrade command cannot be parsed");
}

template <typename Holds>
bool CheckOracle::was_so(base::LogIndex since, const Holds& holds) const {
  const auto& states = versions_.states();
  return std::any_of(std::prev(states.upper_bound(since)), states.end(), [&](const auto& state) { return holds(state.second); });
}

void CheckOracle::on_answer(const VersionLine& asked, base::LogIndex since, const etcdserverpb::DowngradeResponse& answer) {
  ++answers_;
  const bool is_right = was_so(since, [&](const VersionState& state) {
    if (!state.cluster || answer.version() != "3." + std::to_string(*state.cluster)) return false;
    switch (asked.verb) {
      case VersionVerb::validate: return !refusal_of(state, asked.minor);
      case VersionVerb::enable: return state.target == asked.minor;
      case VersionVerb::cancel: return !state.target.has_value();
      case VersionVerb::look: break;
    }
    return false;
  });
  if (!is_right)
    findings_.safety(kName, "`" + to_text(asked) + "` returned version `" + answer.version() + "`, which does not match the log");
}

void CheckOracle::on_error(const VersionLine& asked, base::LogIndex since, const rpc::Status& status) {
  using ::etcd::ErrorId;
  struct Refusal {
    ErrorId error;
    DowngradeNo why;
  };
  constexpr Refusal kRefusals[] = {{ErrorId::cluster_version_unavailable, DowngradeNo::undecided},
                                   {ErrorId::invalid_downgrade_target_version, DowngradeNo::wrong_target},
                                   {ErrorId::downgrade_in_process, DowngradeNo::under_way}};
  for (const Refusal& refusal : kRefusals) {
    if (!(status == ::etcd::to_status(refusal.error))) continue;
    ++answers_;
    // A member reports an undecided version from its local state, which may lag.
    const base::LogIndex oldest = refusal.why == DowngradeNo::undecided ? base::LogIndex() : since;
    if (was_so(oldest, [&](const VersionState& state) { return refusal_of(state, asked.minor) == refusal.why; })) return;
    return findings_.safety(kName, "`" + to_text(asked) + "` was rejected for a reason that the log does not justify: " + status.message);
  }
}

void CheckOracle::on_status(const etcdserverpb::StatusResponse& status) {
  ++answers_;
  const VersionState& state = versions_.at(base::LogIndex(status.raftappliedindex()));
  const std::string target = state.target ? "3." + std::to_string(*state.target) + ".0" : std::string();
  const bool is_right = status.downgradeinfo().enabled() == state.target.has_value() && status.downgradeinfo().targetversion() == target;
  if (is_right) return;
  findings_.safety(kName, "a member that has applied index " + std::to_string(status.raftappliedindex()) +
                              " reports the downgrade target `" + status.downgradeinfo().targetversion() + "` instead of `" + target + "`");
}

}  // namespace sim::etcd
