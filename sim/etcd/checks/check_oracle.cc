#include "sim/etcd/checks/check_oracle.h"

#include <algorithm>

#include "core/node/errors.h"
#include "core/node/parse.h"
#include "core/replica/command.h"
#include "sim/etcd/sizes/check_sizes.h"

namespace sim::etcd {

namespace {

// A simulated store has a few hundred pages, which a member reads in a few seconds. It then has to notify the other members.
constexpr base::Duration kFoundWithin = std::chrono::seconds(20);

std::string seconds_of(base::Duration time) { return std::to_string(time / std::chrono::milliseconds(1)) + " ms"; }

}  // namespace

void CheckOracle::on_committed(const base::Entry& entry, base::Duration now) {
  committed_ = entry.id.index;
  if (entry.kind != base::EntryKind::command) return;
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  const std::optional<::etcd::CommandView> command = record ? ::etcd::decode_command(record->bytes) : std::nullopt;
  if (!command) return;  // the KV oracle reports this
  if (!versions_.replay(*command, entry.id.index))
    return findings_.safety(kName, "a committed cluster version or downgrade command cannot be parsed");
  if (command->kind != ::etcd::CommandKind::alarm) return;
  etcdserverpb::AlarmRequest request;
  if (!::etcd::parse(request, command->message)) return findings_.safety(kName, "a committed alarm command cannot be parsed");
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE && request.alarm() == etcdserverpb::CORRUPT) on_alarm(request, now);
}

std::optional<base::Duration> CheckOracle::corrupted_at(std::uint32_t machine, base::Duration now) const {
  const auto first = std::find_if(plan_.actions.begin(), plan_.actions.end(), [&](const Action& action) {
    return spoils_a_disk(action.kind) && action.member == machine && action.at <= now;
  });
  return first == plan_.actions.end() ? std::nullopt : std::optional(first->at);
}

void CheckOracle::on_alarm(const etcdserverpb::AlarmRequest& request, base::Duration now) {
  const base::MemberId member(request.memberid());
  for (std::uint32_t machine = 0; machine < roster_.machines(); ++machine) {
    if (member == base::MemberId::none || !roster_.is_started_for(machine, member)) continue;
    const std::optional<base::Duration> since = corrupted_at(machine, now);
    if (!since) break;
    if (!accused_.insert(machine).second) return;
    ++counts_.alarms;
    counts_.until_alarms += now - *since;
    if (looks_for_rot(plan_) && now - *since > kFoundWithin) {
      findings_.safety(kName, "member " + member_name(machine) + " was reported corrupt too late: " + seconds_of(now - *since) +
                                  " after a bit in its store flipped");
    }
    return;
  }
  findings_.safety(kName, "a CORRUPT alarm was raised for member ID " + to_text(member) + ", but no member with that ID is corrupt");
}

void CheckOracle::at_end(base::Duration now) {
  if (!looks_for_rot(plan_)) return;
  for (std::uint32_t machine = 0; machine < roster_.machines(); ++machine) {
    const std::optional<base::Duration> since = corrupted_at(machine, now);
    if (!since || accused_.count(machine) > 0 || now - *since <= kFoundWithin || machines_->has_intact_store(machine)) continue;
    findings_.safety(kName, "a bit flipped in the store of " + member_name(machine) + ", and no CORRUPT alarm was raised within " +
                                seconds_of(now - *since));
  }
}

template <typename Holds>
bool CheckOracle::was_so(base::LogIndex since, const Holds& holds) const {
  const auto& states = versions_.states();
  return std::any_of(std::prev(states.upper_bound(since)), states.end(), [&](const auto& state) { return holds(state.second); });
}

void CheckOracle::on_answer(const VersionLine& asked, base::LogIndex since, const etcdserverpb::DowngradeResponse& answer) {
  ++counts_.answers;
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
    ++counts_.answers;
    // A member reports an undecided version from its local state, which may lag.
    const base::LogIndex oldest = refusal.why == DowngradeNo::undecided ? base::LogIndex() : since;
    if (was_so(oldest, [&](const VersionState& state) { return refusal_of(state, asked.minor) == refusal.why; })) return;
    return findings_.safety(kName, "`" + to_text(asked) + "` was rejected for a reason that the log does not justify: " + status.message);
  }
}

void CheckOracle::on_status(const etcdserverpb::StatusResponse& status) {
  ++counts_.answers;
  const VersionState& state = versions_.at(base::LogIndex(status.raftappliedindex()));
  const std::string target = state.target ? "3." + std::to_string(*state.target) + ".0" : std::string();
  const bool is_right = status.downgradeinfo().enabled() == state.target.has_value() && status.downgradeinfo().targetversion() == target;
  if (is_right) return;
  findings_.safety(kName, "a member that has applied index " + std::to_string(status.raftappliedindex()) +
                              " reports the downgrade target `" + status.downgradeinfo().targetversion() + "` instead of `" + target + "`");
}

}  // namespace sim::etcd
