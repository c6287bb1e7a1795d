// Rules for a member's resources, and for the latency of its disk and peer connections.
#include <algorithm>

#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

constexpr double kNearlyAll = 0.8;
constexpr double kFewDescriptors = 1024;  // each client connection takes one
// Fewer samples are not significant.
constexpr double kSamplesMin = 100;
constexpr double kPingsMin = 5;
constexpr double kSlowSync = 0.1;     // seconds
constexpr double kSlowCommit = 0.25;  // seconds
constexpr double kUsualHeartbeat = 0.1;

void judge_descriptors(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  const double used = member.answer->metrics.value("process_open_fds").value_or(0);
  const double limit = member.answer->metrics.value("process_max_fds").value_or(0);
  if (limit <= 0 || (used < kNearlyAll * limit && limit > kFewDescriptors)) return;
  const std::string name = name_of(member.listed);
  findings.push_back({Cause::few_descriptors,
                      used < kNearlyAll * limit ? name + " has a low open-file limit, and each client connection needs one file descriptor"
                                                : name + " is running out of file descriptors",
                      {name},
                      base::format("{:.0f} of {:.0f} are in use", used, limit),
                      "Raise the open-file limit of the service and restart it, or find out which client opens so many connections",
                      {"systemctl edit " + unit_of(facts) + "    # [Service] LimitNOFILE=65536", "systemctl restart " + unit_of(facts)}});
}

void judge_memory(const MemberFacts& member, Findings& findings) {
  const double used = member.answer->metrics.sum("lockstep_client_memory_bytes");
  const double limit = member.answer->metrics.value("lockstep_client_memory_max_bytes").value_or(0);
  if (limit <= 0 || used < kNearlyAll * limit) return;
  const std::string name = name_of(member.listed);
  findings.push_back({Cause::little_memory,
                      "Clients of " + name + " are waiting for memory",
                      {name},
                      as_size(static_cast<std::uint64_t>(used)) + " of " + as_size(static_cast<std::uint64_t>(limit)) +
                          " for client requests and responses are in use",
                      base::format("Look for clients that {} or read their responses slowly, or raise --memory-limit",
                                   member.answer->service ? "send large requests" : "request large ranges"),
                      {}});
}

void judge_changes(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  constexpr double kChangesMin = 4;
  const double changes = member.answer->metrics.value("etcd_server_leader_changes_seen_total").value_or(0);
  const double began = member.answer->metrics.value("process_start_time_seconds").value_or(0);
  const double hours = std::max((static_cast<double>(facts.now) - began) / 3600, 0.25);
  if (began == 0 || changes < kChangesMin || changes < hours) return;
  const bool is_reported = std::ranges::any_of(findings, [](const Finding& one) { return one.cause == Cause::leader_changes; });
  if (is_reported) return;
  findings.push_back({Cause::leader_changes,
                      "The leader changes often",
                      {},
                      base::format("{} has seen {:.0f} changes in {:.1f} h", name_of(member.listed), changes, hours),
                      "Check for slow fsyncs, for network problems between the members, and for machines that are short of CPU",
                      {}});
}

void judge_syncs(const MemberFacts& member, Findings& findings) {
  struct Writing {
    std::string_view histogram;
    std::string_view words;
    double seconds;
  };
  constexpr Writing kWritings[] = {{"etcd_disk_wal_fsync_duration_seconds", "WAL fsyncs", kSlowSync},
                                   {"etcd_disk_backend_commit_duration_seconds", "store commits", kSlowCommit}};
  std::vector<std::string> seen;
  for (const Writing& writing : kWritings) {
    const Metrics::Slow slow = member.answer->metrics.slower_than(writing.seconds, writing.histogram);
    if (slow.count < kSamplesMin || slow.share() < 0.01) continue;
    seen.push_back(
        base::format("{:.0f} of {:.0f} {} took longer than {:.0f} ms", slow.slower, slow.count, writing.words, 1000 * slow.seconds));
  }
  if (seen.empty()) return;
  const std::string name = name_of(member.listed);
  findings.push_back({Cause::slow_disk,
                      "The disk of " + name + " is slow",
                      {name},
                      base::joined(seen, "; "),
                      "Every write waits for an fsync on a majority of the members. "
                      "Put the WAL on a dedicated fast disk with --wal-dir, and check what else writes to this disk",
                      {"iostat -x 5 3"}});
}

// Reads the heartbeat interval from the member's command line. A value set by a variable or a file is not visible here.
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
    const double milliseconds = base::leading_number<double>(value).value_or(0);
    if (milliseconds > 0) return milliseconds / 1000;
  }
  return kUsualHeartbeat;
}

void judge_round_trips(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  const double heartbeat = heartbeat_of(*member.answer);
  for (const MemberFacts& other : facts.members) {
    const Metrics::Slow slow =
        member.answer->metrics.slower_than(heartbeat, "etcd_network_peer_round_trip_time_seconds", "To", base::hex(other.listed.id));
    if (slow.count < kPingsMin || slow.share() < 0.5) continue;
    findings.push_back(
        {Cause::slow_links,
         "The round-trip time from " + name_of(member.listed) + " to " + name_of(other.listed) + " is longer than the heartbeat interval",
         {name_of(member.listed)},
         base::format("{:.0f} of {:.0f} round trips took longer than {:.0f} ms, and the heartbeat interval is {:.0f} ms", slow.slower,
                      slow.count, 1000 * slow.seconds, 1000 * heartbeat),
         "Restart all members with a --heartbeat-interval close to the round-trip time, and an --election-timeout ten times as long",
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
