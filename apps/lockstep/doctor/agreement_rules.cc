// Rules for what should be the same on all members: versions and clocks.
#include <algorithm>
#include <map>
#include <utility>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/node/level_list.h"

namespace lockstep {

namespace {

// Clocks are read from HTTP Date headers, which have whole seconds. Each reading can be off by half a second, plus the network delay.
constexpr double kClocksApart = 2;

// The names of the members that run each version or build.
using NamesByProgram = std::map<std::string, std::vector<std::string>>;

std::string programs_text(const NamesByProgram& names) {
  std::vector<std::string> parts;
  parts.reserve(names.size());
  for (const auto& [program, members] : names) parts.push_back(program + ": " + base::joined(members));
  return base::joined(parts, "; ");
}

void judge_versions(const ClusterFacts& facts, Findings& findings) {
  NamesByProgram names;
  for (const MemberFacts& member : facts.members) {
    if (member.answer) names[member.answer->status.version].push_back(name_of(member.listed));
  }
  if (names.size() < 2) return;
  findings.push_back({Cause::versions_differ,
                      "The members run different versions",
                      {},
                      programs_text(names),
                      "Finish the upgrade, one member at a time. New features are unavailable until all members are upgraded",
                      {show_status(facts)}});
}

// A fix has no version. Other shared libraries make another build too, so this is only advice.
void judge_builds(const ClusterFacts& facts, Findings& findings) {
  NamesByProgram names;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    for (const Metrics::Sample& info : member.answer->metrics.all("lockstep_service_info")) {
      const std::string build(info.label("build"));
      names[build.empty() ? "an earlier release" : build].push_back(name_of(member.listed));
    }
  }
  if (names.size() < 2) return;
  findings.push_back({.cause = Cause::builds_differ,
                      .what = "The members run different builds, so a write behaves as in the build that leads",
                      .seen = programs_text(names),
                      .todo = "Finish the deployment. If all members have the same program, their shared libraries differ"});
}

void judge_service_versions(const ClusterFacts& facts, const ServiceFacts& service, Findings& findings) {
  NamesByProgram names;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || !member.answer->service || member.answer->service->name != service.name) continue;
    names["version " + member.answer->service->version].push_back(name_of(member.listed));
  }
  if (names.size() < 2) return judge_builds(facts, findings);
  findings.push_back({Cause::versions_differ,
                      "The members run different versions of " + service.name,
                      {},
                      programs_text(names),
                      "Finish the rolling upgrade, one member at a time. New methods are unavailable until all members are upgraded",
                      {}});
}

void judge_downgrade(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || member.answer->status.downgrade.empty()) continue;
    return findings.push_back({Cause::downgrade,
                               "The cluster is being downgraded to version " + member.answer->status.downgrade,
                               {},
                               "a downgrade is enabled, and " + name_of(member.listed) + " runs " + member.answer->status.version,
                               "Finish the downgrade, or cancel it",
                               {command(facts, "downgrade cancel")}});
  }
}

// etcdctl has no such commands.
std::string upgrade_command(const ClusterFacts& facts, const std::string& verb) {
  if (service_of(facts) != nullptr) return command(facts, "upgrade " + verb);
  return "lockstep upgrade " + verb + " --endpoints=" + runs::shell_word(all_endpoints(facts)) + facts.tool_flags;
}

bool has_alarm_that_holds_level(const ClusterFacts& facts) {
  return service_of(facts) != nullptr && std::ranges::contains(alarms_of(facts), "CORRUPT", &ActiveAlarm::kind);
}

void judge_level(const ClusterFacts& facts, Findings& findings) {
  Finding stuck{.cause = Cause::not_serving,
                .what = "The cluster serves no clients until its feature level has risen",
                .seen = "it has the level of an earlier release, at which this build serves only administrators",
                .todo = "Run this build on a majority of the members, stop those of the earlier release, and finalize the upgrade",
                .commands = {upgrade_command(facts, "status"), upgrade_command(facts, "finalize")}};
  for (const MemberFacts& member : facts.members) {
    if (member.answer && member.answer->metrics.value("lockstep_feature_level_needed")) stuck.members.push_back(name_of(member.listed));
  }
  if (!stuck.members.empty()) return findings.push_back(std::move(stuck));

  Finding held{.cause = Cause::unfinalized,
               .what = "An upgrade is not finalized, so its new features are off",
               .seen = "members run a build that the cluster has not adopted",
               .todo = "Finalize it once all members run that build and you no longer want to roll back",
               .commands = {upgrade_command(facts, "status"), upgrade_command(facts, "finalize")}};
  if (service_of(facts) != nullptr) held.seen += ", and a write fails if it uses a new table";
  for (const MemberFacts& member : facts.members) {
    if (member.answer && member.answer->metrics.sum("lockstep_upgrade_unfinalized") > 0) held.members.push_back(name_of(member.listed));
  }
  if (!held.members.empty()) return findings.push_back(std::move(held));

  const std::uint32_t newest = node::to_number(node::kNewestLevel);
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    const std::optional<double> level = member.answer->metrics.value("lockstep_feature_level");
    if (!level || *level >= newest) continue;
    Finding earlier{
        .cause = Cause::earlier_level,
        .what = "The cluster does not use all features of this version",
        .seen = base::format("the cluster is at feature level {:.0f}, and this tool supports level {}", *level, newest),
        .todo = "Upgrade the members that run an earlier version. The level then rises, for a service at `lockstep upgrade finalize`"};
    if (has_alarm_that_holds_level(facts)) {
      earlier.what = "The feature level cannot rise while a CORRUPT alarm is active";
      earlier.todo = "Replace the members whose data differs, and disarm the alarm. A finalized upgrade then goes on by itself";
    }
    return findings.push_back(std::move(earlier));
  }
}

void judge_clocks(const ClusterFacts& facts, Findings& findings) {
  const MemberFacts* latest = nullptr;
  const MemberFacts* earliest = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || !member.answer->clock_offset) continue;
    if (latest == nullptr || *member.answer->clock_offset > *latest->answer->clock_offset) latest = &member;
    if (earliest == nullptr || *member.answer->clock_offset < *earliest->answer->clock_offset) earliest = &member;
  }
  if (latest == nullptr) return;
  const double apart = *latest->answer->clock_offset - *earliest->answer->clock_offset;
  if (apart < kClocksApart) return;
  const std::string ahead = name_of(latest->listed);
  const std::string behind = name_of(earliest->listed);
  findings.push_back(
      {Cause::clocks_differ,
       base::format("The clocks of {} and {} are {:.0f} s apart", ahead, behind, apart),
       {ahead, behind},
       base::format("offset from this machine's clock: {} {:+.0f} s, {} {:+.0f} s", ahead, *latest->answer->clock_offset, behind,
                    *earliest->answer->clock_offset),
       base::format("Synchronize the clocks of their machines with NTP. Certificates, {} and log timestamps depend on the time",
                    service_of(facts) != nullptr ? "the wall time that handlers see" : "JWTs"),
       {"timedatectl status", "systemctl enable --now systemd-timesyncd"}});
}

}  // namespace

void judge_agreement(const ClusterFacts& facts, Findings& findings) {
  if (const ServiceFacts* const service = service_of(facts)) judge_service_versions(facts, *service, findings);
  else judge_versions(facts, findings);
  judge_downgrade(facts, findings);
  judge_level(facts, findings);
  judge_clocks(facts, findings);
}

}  // namespace lockstep
