// What a member runs short of, and how fast its disk and its links are.
#include <algorithm>
#include <cstdlib>

#include "apps/lockstep/client/format.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/doctor/rules.h"

namespace lockstep {

namespace {

constexpr double kNearlyAll = 0.8;
constexpr double kFewDescriptors = 1024;  // each client has one
// Fewer say nothing yet.
constexpr double kSamplesMin = 100;
constexpr double kPingsMin = 5;
constexpr double kSlowSync = 0.1;     // seconds
constexpr double kSlowCommit = 0.25;  // likewise
constexpr double kUsualHeartbeat = 0.1;

void judge_descriptors(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  const double used = member.answer->figures.value("process_open_fds").value_or(0);
  const double limit = member.answer->figures.value("process_max_fds").value_or(0);
  if (limit <= 0 || (used < kNearlyAll * limit && limit > kFewDescriptors)) return;
  const std::string name = name_of(member.listed);
  findings.push_back(
      {Cause::few_descriptors,
       used < kNearlyAll * limit ? name + " may open few files: each client takes one" : name + " is running out of file descriptors",
       {name},
       format("%.0f of %.0f are in use", used, limit),
       "Let its service have more, and restart it; or look who opens so many connections",
       {"systemctl edit " + service_of(facts) + "    # [Service] LimitNOFILE=65536", "systemctl restart " + service_of(facts)}});
}

void judge_memory(const MemberFacts& member, Findings& findings) {
  const double used = member.answer->figures.sum("lockstep_client_memory_bytes");
  const double limit = member.answer->figures.value("lockstep_client_memory_max_bytes").value_or(0);
  if (limit <= 0 || used < kNearlyAll * limit) return;
  const std::string name = name_of(member.listed);
  findings.push_back({Cause::little_memory,
                      "Clients of " + name + " wait for memory",
                      {name},
                      as_size(static_cast<std::uint64_t>(used)) + " of " + as_size(static_cast<std::uint64_t>(limit)) + " are lent to them",
                      "Look for clients that read much at once, or take their answers slowly; or raise --memory-limit",
                      {}});
}

void judge_changes(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  constexpr double kChangesMin = 4;
  const double changes = member.answer->figures.value("etcd_server_leader_changes_seen_total").value_or(0);
  const double began = member.answer->figures.value("process_start_time_seconds").value_or(0);
  const double hours = std::max((static_cast<double>(facts.now) - began) / 3600, 0.25);
  if (began == 0 || changes < kChangesMin || changes < hours) return;
  const bool is_told = std::any_of(findings.begin(), findings.end(), [](const Finding& one) { return one.cause == Cause::leader_changes; });
  if (is_told) return;
  findings.push_back({Cause::leader_changes,
                      "The leader changes often",
                      {},
                      format("%s has seen %.0f changes in %.1f h", name_of(member.listed).c_str(), changes, hours),
                      "Look at disks that are slow to sync, at the network between members, and at machines without processor time",
                      {}});
}

void judge_syncs(const MemberFacts& member, Findings& findings) {
  struct Writing {
    std::string_view histogram;
    std::string_view words;
    double seconds;
  };
  constexpr Writing kWritings[] = {{"etcd_disk_wal_fsync_duration_seconds", "syncs of its log", kSlowSync},
                                   {"etcd_disk_backend_commit_duration_seconds", "commits of its store", kSlowCommit}};
  std::vector<std::string> seen;
  for (const Writing& writing : kWritings) {
    const Metrics::Slow slow = member.answer->figures.slower_than(writing.seconds, writing.histogram);
    if (slow.count < kSamplesMin || slow.share() < 0.01) continue;
    seen.push_back(format("%.0f of %.0f %s took longer than %.0f ms", slow.slower, slow.count, std::string(writing.words).c_str(),
                          1000 * slow.seconds));
  }
  if (seen.empty()) return;
  const std::string name = name_of(member.listed);
  findings.push_back(
      {Cause::slow_disk,
       "The disk of " + name + " is slow",
       {name},
       joined(seen, "; "),
       "Each write waits for a sync on a majority of the members. Give the log a fast disk of its own with --wal-dir, and see who else writes there",
       {"iostat -x 5 3"}});
}

// As its command line says it. A variable or a file may say something else.
double heartbeat_of(const ProbeResult& answer) {
  constexpr std::string_view kFlag = "-heartbeat-interval";
  for (std::size_t i = 0; i < answer.command_line.size(); ++i) {
    std::string_view word = answer.command_line[i];
    if (word.starts_with("--")) word.remove_prefix(1);
    if (!word.starts_with(kFlag)) continue;
    word.remove_prefix(kFlag.size());
    const std::string value = word.starts_with('=')                ? std::string(word.substr(1))
                              : i + 1 < answer.command_line.size() ? answer.command_line[i + 1]
                                                                   : "";
    const double milliseconds = std::atof(value.c_str());
    if (milliseconds > 0) return milliseconds / 1000;
  }
  return kUsualHeartbeat;
}

void judge_round_trips(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  const double heartbeat = heartbeat_of(*member.answer);
  for (const MemberFacts& other : facts.members) {
    const Metrics::Slow slow =
        member.answer->figures.slower_than(heartbeat, "etcd_network_peer_round_trip_time_seconds", "To", hex(other.listed.id));
    if (slow.count < kPingsMin || slow.share() < 0.5) continue;
    findings.push_back(
        {Cause::slow_links,
         "The way from " + name_of(member.listed) + " to " + name_of(other.listed) + " is too long for its heartbeats",
         {name_of(member.listed)},
         format("%.0f of %.0f round trips took longer than %.0f ms, and it sends a heartbeat each %.0f ms", slow.slower, slow.count,
                1000 * slow.seconds, 1000 * heartbeat),
         "Restart all members with a --heartbeat-interval of about the round trip, and an --election-timeout of ten times that",
         {}});
  }
}

}  // namespace

void judge_process(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    judge_descriptors(facts, member, findings);
    judge_memory(member, findings);
    judge_changes(facts, member, findings);
  }
}

void judge_speed(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    judge_syncs(member, findings);
    judge_round_trips(facts, member, findings);
  }
}

}  // namespace lockstep
