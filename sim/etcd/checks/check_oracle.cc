#include "sim/etcd/checks/check_oracle.h"

#include <algorithm>

#include "core/etcd/errors.h"
#include "core/etcd/parse.h"
#include "core/replica/command.h"
#include "sim/etcd/sizes/check_sizes.h"

namespace sim::etcd {

namespace {

// The store of a simulated member has a few hundred pages, which it reads in a few seconds; then the others have to be told.
constexpr base::Duration kFoundWithin = std::chrono::seconds(20);

std::string seconds_of(base::Duration time) { return std::to_string(time / std::chrono::milliseconds(1)) + " ms"; }

}  // namespace

void CheckOracle::on_committed(const base::Entry& entry, base::Duration now) {
  committed_ = entry.id.index;
  if (entry.kind != base::EntryKind::command) return;
  const base::Result<replica::DecodedCommand> record = replica::decode_command(entry.bytes());
  const std::optional<::etcd::CommandView> command = record ? ::etcd::decode_command(record->bytes) : std::nullopt;
  if (!command) return;  // the KV oracle says so
  if (!versions_.replay(*command, entry.id.index)) return findings_.safety(kName, "a committed command about the version cannot be read");
  if (command->kind != ::etcd::CommandKind::alarm) return;
  etcdserverpb::AlarmRequest request;
  if (!::etcd::parse(request, command->message)) return findings_.safety(kName, "a committed alarm cannot be read");
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE && request.alarm() == etcdserverpb::CORRUPT) on_alarm(request, now);
}

std::optional<base::Duration> CheckOracle::spoilt_at(std::uint32_t machine, base::Duration now) const {
  const auto first = std::find_if(plan_.actions.begin(), plan_.actions.end(), [&](const Action& action) {
    return spoils_a_disk(action.kind) && action.member == machine && action.at <= now;
  });
  return first == plan_.actions.end() ? std::nullopt : std::optional(first->at);
}

void CheckOracle::on_alarm(const etcdserverpb::AlarmRequest& request, base::Duration now) {
  const base::MemberId member(request.memberid());
  for (std::uint32_t machine = 0; machine < roster_.machines(); ++machine) {
    if (member == base::MemberId::none || !roster_.is_started_for(machine, member)) continue;
    const std::optional<base::Duration> since = spoilt_at(machine, now);
    if (!since) break;
    if (!accused_.insert(machine).second) return;
    ++counts_.alarms;
    counts_.until_alarms += now - *since;
    if (looks_for_rot(plan_) && now - *since > kFoundWithin) {
      findings_.safety(kName, "member " + member_name(machine) + " was found corrupt only " + seconds_of(now - *since) +
                                  " after a bit of it had changed");
    }
    return;
  }
  findings_.safety(kName, "the alarm CORRUPT was raised for member id " + to_text(member) + ", and nothing is wrong with any such member");
}

void CheckOracle::at_end(base::Duration now) {
  if (!looks_for_rot(plan_)) return;
  for (std::uint32_t machine = 0; machine < roster_.machines(); ++machine) {
    const std::optional<base::Duration> since = spoilt_at(machine, now);
    if (!since || accused_.count(machine) > 0 || now - *since <= kFoundWithin || machines_->has_intact_store(machine)) continue;
    findings_.safety(
        kName, "a bit of the store of " + member_name(machine) + " has changed, and nobody has noticed for " + seconds_of(now - *since));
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
    findings_.safety(kName, "`" + to_text(asked) + "` was answered with `" + answer.version() + "`, which the log does not bear out");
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
    // Whether it is decided a member says by itself, and may lag.
    const base::LogIndex oldest = refusal.why == DowngradeNo::undecided ? base::LogIndex() : since;
    if (was_so(oldest, [&](const VersionState& state) { return refusal_of(state, asked.minor) == refusal.why; })) return;
    return findings_.safety(kName, "`" + to_text(asked) + "` was refused for a reason that the log does not bear out: " + status.message);
  }
}

void CheckOracle::on_status(const etcdserverpb::StatusResponse& status) {
  ++counts_.answers;
  const VersionState& state = versions_.at(base::LogIndex(status.raftappliedindex()));
  const std::string target = state.target ? "3." + std::to_string(*state.target) + ".0" : std::string();
  const bool is_right = status.downgradeinfo().enabled() == state.target.has_value() && status.downgradeinfo().targetversion() == target;
  if (is_right) return;
  findings_.safety(kName, "a member that has applied index " + std::to_string(status.raftappliedindex()) +
                              " says that the target of a downgrade is `" + status.downgradeinfo().targetversion() + "` instead of `" +
                              target + "`");
}

}  // namespace sim::etcd
