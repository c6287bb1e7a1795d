#include "apps/lockstep/cluster/status_report.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/assert.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

std::string health_text(ClusterHealth health) {
  switch (health) {
    case ClusterHealth::healthy: return "healthy";
    case ClusterHealth::degraded: return "degraded";
    case ClusterHealth::unavailable: return "unavailable";
  }
  ASSERT(false);
}

std::string role_text(const MemberFacts& member) {
  if (member.listed.is_learner) return "learner";
  if (!member.answer || member.answer->status.leader == 0) return "voter";
  return member.answer->status.leader == member.listed.id ? "leader" : "follower";
}

std::string state_text(const MemberFacts& member) {
  if (!member.answer) return member.is_started() ? "unreachable" : "not started";
  return member.answer->status.leader == 0 ? "no leader" : "up";
}

TableRow status_row(const MemberFacts& member) {
  TableRow row = {member.listed.name, member.listed.id == 0 ? "" : base::hex(member.listed.id), role_text(member), state_text(member)};
  if (!member.answer) {
    row.insert(row.end(), {"", "", "", "", "", base::joined(member.listed.client_urls, ",")});
    return row;
  }
  const ProbeResult& answer = *member.answer;
  const StatusFacts& status = answer.status;
  // A service's Status has the version of etcd's protocol, which says nothing about the service.
  row.insert(row.end(), {answer.service ? answer.service->version : status.version, status.term == 0 ? "" : std::to_string(status.term),
                         std::to_string(status.committed), std::to_string(status.applied), as_size(status.store_bytes), answer.url});
  return row;
}

// That is no problem of health, because every rolling upgrade passes through it.
bool awaits_finalization(const ClusterFacts& facts) {
  return std::ranges::any_of(facts.members, [](const MemberFacts& member) {
    return member.answer && member.answer->metrics.sum("lockstep_upgrade_unfinalized") > 0;
  });
}

bool holds_work(const ClusterFacts& facts) {
  const auto is_hold = [](const Metrics::Sample& work) { return work.label("kind").starts_with("held") && work.value > 0; };
  return std::ranges::any_of(facts.members, [&](const MemberFacts& member) {
    return member.answer && std::ranges::any_of(member.answer->metrics.all("lockstep_service_unfinished_work"), is_hold);
  });
}

std::string why_no_list(const ClusterFacts& facts) {
  const std::string only_given = "Only the given endpoints are shown: ";
  if (facts.is_closed_standby) return only_given + "the client URLs of this standby are closed until it is promoted";
  bool wants_user = false;
  for (const ProbeResult& answer : facts.answers) {
    if (!answer.login_failure.empty()) return only_given + answer.login_failure;
    wants_user = wants_user || answer.wants_user;
  }
  if (!wants_user) return only_given + "none of them lists the members, so add a voter to the endpoints";
  if (service_of(facts) == nullptr) return only_given + "authentication is enabled, so pass --user";
  return only_given + "pass an --auth-jwt-token that the service accepts, or a --cert whose name is in its --admin-names";
}

}  // namespace

ClusterStatus cluster_status(const ClusterFacts& facts) {
  ClusterStatus status;
  bool is_unavailable = false;
  Findings findings;
  judge_members(facts, findings);
  for (const Finding& finding : findings) {
    const bool is_unreached = finding.cause == Cause::nobody_answers;
    is_unavailable = is_unavailable || is_unreached || finding.cause == Cause::no_quorum || finding.cause == Cause::no_leader;
    status.problems.push_back(finding.what + " (" + finding.seen + ")" + (is_unreached ? ". " + finding.todo : ""));
  }
  if (!facts.has_list && !facts.members.empty()) status.problems.push_back(why_no_list(facts));
  for (const ActiveAlarm& alarm : alarms_of(facts)) status.problems.push_back("Alarm " + alarm_text(alarm, listed_in(facts)));
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    for (const std::string& error : member.answer->status.errors) {
      // The findings above cover a missing leader.
      const bool is_reported = error.contains("alarm:") || (error.ends_with("no leader") && !findings.empty());
      if (!is_reported) status.problems.push_back(name_of(member.listed) + " reports: " + error);
    }
  }
  Findings crashes;
  judge_crashes(facts, crashes);
  for (const Finding& finding : crashes) status.problems.push_back(finding.what);
  Findings waits;
  judge_agreement(facts, waits);
  judge_work(facts, waits);
  for (const Finding& finding : waits) {
    if (finding.cause != Cause::not_serving) continue;
    is_unavailable = true;
    status.problems.push_back(finding.what);
  }
  if (!status.problems.empty()) status.health = is_unavailable ? ClusterHealth::unavailable : ClusterHealth::degraded;
  return status;
}

MemberList listed_in(const ClusterFacts& facts) {
  MemberList list;
  for (const MemberFacts& member : facts.members) {
    if (member.answer && list.cluster == 0) list.cluster = member.answer->status.cluster;
    list.members.push_back(member.listed);
  }
  return list;
}

std::string alarm_text(const ActiveAlarm& alarm, const MemberList& list) {
  if (alarm.member == 0) return alarm.kind;
  const ListedMember* const member = list.find(alarm.member);
  return alarm.kind + " on " + (member != nullptr ? name_and_id(*member) : base::hex(alarm.member));
}

Json alarms_json(const std::set<ActiveAlarm>& alarms) {
  Json out = Json::array();
  for (const ActiveAlarm& alarm : alarms) out.push_back({{"alarm", alarm.kind}, {"member", base::hex(alarm.member)}});
  return out;
}

std::string status_text(const ClusterFacts& facts, const ClusterStatus& status) {
  std::string out = health_text(status.health);
  if (const std::uint64_t cluster = listed_in(facts).cluster; cluster != 0) out += ": cluster " + base::hex(cluster);
  if (const ServiceFacts* const service = service_of(facts); service != nullptr && !service->name.empty()) {
    out += " of " + printable(service->name);
  }
  out += "\n";
  if (!facts.members.empty()) {
    std::vector<TableRow> rows = {{"NAME", "ID", "ROLE", "STATE", "VERSION", "TERM", "COMMITTED", "APPLIED", "SIZE", "ENDPOINT"}};
    for (const MemberFacts& member : facts.members) rows.push_back(status_row(member));
    std::sort(rows.begin() + 1, rows.end());
    out += "\n" + aligned_table(rows);
  }
  if (awaits_finalization(facts)) out += "\nAn upgrade waits for `lockstep upgrade finalize`; see `lockstep upgrade status`.\n";
  if (holds_work(facts)) out += "\nA restore holds pending work until `lockstep snapshot release`.\n";
  if (status.problems.empty()) return out;
  out += "\n";
  for (const std::string& problem : status.problems) out += printable(problem) + ".\n";
  return facts.members.empty() ? out : out + "`lockstep doctor` with the same arguments suggests fixes.\n";
}

Json status_json(const ClusterFacts& facts, const ClusterStatus& status) {
  Json out{{"verdict", health_text(status.health)}};
  if (const std::uint64_t cluster = listed_in(facts).cluster; cluster != 0) out["cluster"] = base::hex(cluster);
  if (const ServiceFacts* const service = service_of(facts); service != nullptr && !service->name.empty()) out["service"] = service->name;
  out["problems"] = status.problems;
  if (awaits_finalization(facts)) out["awaits_finalization"] = true;
  if (holds_work(facts)) out["holds_work"] = true;
  out["alarms"] = alarms_json(alarms_of(facts));
  Json members = json_of(facts);
  for (std::size_t i = 0; i < facts.members.size(); ++i) {
    members[i]["role"] = role_text(facts.members[i]);
    members[i]["state"] = state_text(facts.members[i]);
  }
  out["members"] = std::move(members);
  return out;
}

}  // namespace lockstep
