#include "sim/node/checks/corruption_oracle.h"

#include <algorithm>
#include <string>

#include "core/node/command.h"
#include "core/node/parse.h"
#include "sim/exemptions.h"
#include "sim/node/checks/node_command.h"
#include "sim/node/quota/alarm_log.h"
#include "sim/node/sizes/check_sizes.h"

namespace sim::inline lockstep_internal {

namespace {

// A simulated store has a few hundred pages, which a member reads in a few seconds. It then has to notify the other members.
constexpr base::Duration kFoundWithin = std::chrono::seconds(20);

std::string seconds_of(base::Duration time) { return std::to_string(time / std::chrono::milliseconds(1)) + " ms"; }

}  // namespace

void CorruptionOracle::on_committed(const base::Entry& entry, base::Duration now) {
  const std::optional<std::string_view> message = message_of(entry, node::kAlarmCommand);
  if (!message) return;
  etcdserverpb::AlarmRequest request;
  if (!node::parse(request, *message)) return findings_.safety(kName, "a committed alarm command cannot be parsed");
  if (request.action() == etcdserverpb::AlarmRequest::ACTIVATE && request.alarm() == etcdserverpb::CORRUPT) on_alarm(request, now);
}

std::optional<base::Duration> CorruptionOracle::corrupted_at(std::uint32_t machine, base::Duration now) const {
  const auto first = std::find_if(plan_.actions.begin(), plan_.actions.end(), [&](const Action& action) {
    return spoils_a_disk(action.kind) && action.member == machine && action.at <= now;
  });
  return first == plan_.actions.end() ? std::nullopt : std::optional(first->at);
}

bool CorruptionOracle::must_find_damage() {
  if (!looks_for_rot(plan_)) findings_.exempt(Exemption::rot_found_late);
  return looks_for_rot(plan_);
}

void CorruptionOracle::on_alarm(const etcdserverpb::AlarmRequest& request, base::Duration now) {
  if (request.memberid() == kManualAlarmId) return;
  const base::MemberId member(request.memberid());
  if (self_repair_of(plan_) > 0) {
    // The alarm is correct if too many members have been damaged by now.
    if (!(machines_->has_lacked_sound_quorum() && findings_.exempt(Exemption::too_much_damage))) unrepaired_ = member;
    return;
  }
  for (std::uint32_t machine = 0; machine < roster_.machines(); ++machine) {
    if (member == base::MemberId::none || !roster_.is_started_for(machine, member)) continue;
    const std::optional<base::Duration> since = corrupted_at(machine, now);
    if (!since) break;
    if (!accused_.insert(machine).second) return;
    ++count_;
    until_alarms_ += now - *since;
    if (now - *since > kFoundWithin && must_find_damage()) {
      findings_.safety(kName, "member " + member_name(machine) + " was reported corrupt too late: " + seconds_of(now - *since) +
                                  " after a bit in its store flipped");
    }
    return;
  }
  findings_.safety(kName, "a CORRUPT alarm was raised for member ID " + to_text(member) + ", but no member with that ID is corrupt");
}

void CorruptionOracle::at_end(base::Duration now) {
  if (unrepaired_) {
    findings_.report(VerdictKind::liveness, "repaired",
                     "a CORRUPT alarm was raised for member ID " + to_text(*unrepaired_) + " instead of a repair", {});
  }
  if (self_repair_of(plan_) > 0) return;
  for (std::uint32_t machine = 0; machine < roster_.machines(); ++machine) {
    const std::optional<base::Duration> since = corrupted_at(machine, now);
    if (!since || accused_.count(machine) > 0 || now - *since <= kFoundWithin || machines_->has_intact_store(machine)) continue;
    if (!must_find_damage()) continue;
    findings_.safety(kName, "a bit flipped in the store of " + member_name(machine) + ", and no CORRUPT alarm was raised within " +
                                seconds_of(now - *since));
  }
}

}  // namespace sim
