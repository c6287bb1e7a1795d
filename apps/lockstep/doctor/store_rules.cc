// Rules for alarms, and for the full quotas and disks that cause them.
#include <algorithm>
#include <utility>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

constexpr double kQuotaNearly = 0.8;
// lockstepd rejects puts while its disk has less than about 32 MB free.
constexpr double kRefusingBytes = 64e6;
constexpr double kTightBytes = 512e6;
constexpr std::string_view kShrinkService =
    "Delete data through the service's own methods, or restart all members with a larger --quota-backend-bytes";

const MemberFacts* find_member(const ClusterFacts& facts, std::uint64_t id) {
  const auto found = std::ranges::find_if(facts.members, [id](const MemberFacts& one) { return one.listed.id == id; });
  return found == facts.members.end() ? nullptr : &*found;
}

// The size that counts against the quota. etcd includes free pages, and lockstepd does not.
std::uint64_t counted_bytes(const ProbeResult& answer) { return is_ours(answer) ? answer.status.used_bytes : answer.status.store_bytes; }

// Earlier versions of etcd report the quota only in their metrics.
double quota_of(const ProbeResult& answer) {
  if (answer.status.quota_bytes != 0) return static_cast<double>(answer.status.quota_bytes);
  return answer.metrics.value("etcd_server_quota_backend_bytes").value_or(0);
}

double share_of_quota(const ProbeResult& answer) {
  const double quota = quota_of(answer);
  return quota <= 0 ? 0 : static_cast<double>(counted_bytes(answer)) / quota;
}

const ProbeResult* fullest(const ClusterFacts& facts) {
  const ProbeResult* found = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (member.answer && (found == nullptr || share_of_quota(*member.answer) > share_of_quota(*found))) found = &*member.answer;
  }
  return found;
}

// Estimates the size of old key versions, assuming that they are as large as the newest. Each change since the last compaction has left at
// most one old version.
std::uint64_t history_bytes(const ProbeResult& answer) {
  const double keys = answer.metrics.value("etcd_debugging_mvcc_keys_total").value_or(0);
  const double compacted = std::max(answer.metrics.value("etcd_debugging_mvcc_compact_revision").value_or(0), 0.0);
  const double changes = static_cast<double>(answer.status.revision) - std::max(compacted, 1.0);
  const double old = compacted > 0 ? changes : changes - keys;
  if (keys <= 0 || old <= 0) return 0;
  return static_cast<std::uint64_t>(static_cast<double>(answer.status.used_bytes) * old / (old + keys));
}

std::string size_text(double bytes) { return as_size(bytes <= 0 ? 0 : static_cast<std::uint64_t>(bytes)); }

std::string use_text(const ProbeResult& answer) {
  if (answer.service) {
    const std::string used = as_size(counted_bytes(answer));
    if (quota_of(answer) <= 0) return used + " used, and no quota is set";
    return base::format("{} of {} ({:.0f} %) used", used, size_text(quota_of(answer)), 100 * share_of_quota(answer));
  }
  const std::uint64_t free_pages = answer.status.store_bytes - std::min(answer.status.used_bytes, answer.status.store_bytes);
  return base::format("{} of {} ({:.0f} %) used; compaction would free about {}, and defragmentation would release {} of free pages",
                      as_size(counted_bytes(answer)), size_text(quota_of(answer)), 100 * share_of_quota(answer),
                      as_size(history_bytes(answer)), as_size(free_pages));
}

std::vector<std::string> reclaim_commands(const ClusterFacts& facts, const ProbeResult& answer) {
  return {command(facts, "compact " + std::to_string(answer.status.revision)), command(facts, "defrag", all_endpoints(facts))};
}

// The requests that a full member rejects.
std::string rejected_writes(const ProbeResult& answer) { return answer.service ? "writes that add data" : "puts"; }

// The highest of all members.
double share_of_key_memory(const ClusterFacts& facts) {
  double share = 0;
  for (const MemberFacts& member : facts.members) {
    const double limit = member.answer ? member.answer->metrics.sum("lockstep_key_memory_max_bytes") : 0;
    if (limit > 0) share = std::max(share, member.answer->metrics.sum("lockstep_key_memory_bytes") / limit);
  }
  return share;
}

void judge_no_space(const ClusterFacts& facts, Findings& findings) {
  const ProbeResult* const answer = fullest(facts);
  if (answer == nullptr) return;
  Finding finding{Cause::no_space, "The store is full: " + rejected_writes(*answer) + " are rejected until the NOSPACE alarm is disarmed"};
  for (const ActiveAlarm& alarm : alarms_of(facts)) {
    const MemberFacts* const member = find_member(facts, alarm.member);
    if (alarm.kind == "NOSPACE" && member != nullptr) finding.members.push_back(name_of(member->listed));
  }
  finding.seen = use_text(*answer);
  if (share_of_key_memory(facts) >= 1) {
    finding.seen = "the keys have reached their share of --memory-limit";
    finding.todo = "Erase rows, or restart all members with more memory. Then disarm the alarm";
  } else if (share_of_quota(*answer) < kQuotaNearly) {
    finding.todo = "The store is below its quota again. Disarm the alarm";
  } else if (answer->service) {
    finding.todo = std::string(kShrinkService) + ". Then disarm the alarm";
  } else {
    finding.todo =
        "Compact and defragment, then disarm the alarm. If most of the store is live data rather than history, delete "
        "keys first, or restart all members with a larger --quota-backend-bytes";
    finding.commands = reclaim_commands(facts, *answer);
  }
  finding.commands.push_back(command(facts, "alarm disarm"));
  findings.push_back(std::move(finding));
}

void judge_corrupt(const ClusterFacts& facts, const ActiveAlarm& alarm, Findings& findings) {
  Finding finding{Cause::corrupt};
  finding.seen = "alarm CORRUPT for " + (alarm.member == 0 ? "an unidentified member" : base::hex(alarm.member));
  const MemberFacts* const member = find_member(facts, alarm.member);
  const bool is_service = service_of(facts) != nullptr;
  if (member == nullptr && is_service) {
    finding.what = "The members' data differs and no majority agrees: writes are rejected";
    finding.todo = "Decide which member to trust. Remove the others and add them again. Then disarm the alarm";
    finding.commands = {command(facts, "alarm disarm")};
  } else if (member == nullptr) {
    finding.what = "The members' data differs and no majority agrees: writes are rejected";
    finding.todo =
        "Compare the members' hashes and decide which member to trust. Remove the others and add them again. "
        "Then disarm the alarm";
    finding.commands = {command(facts, "endpoint hashkv", all_endpoints(facts)), command(facts, "alarm disarm")};
  } else {
    const std::string name = name_of(member->listed);
    finding.what = name + " is corrupt: writes are rejected";
    finding.members = {name};
    if (facts.members.size() == 1) {
      finding.todo = "Keep a copy of its data directory. Then restore the last good backup, and start the member on the restored directory";
      finding.commands = {"lockstep snapshot status FILE", "lockstep snapshot restore FILE --data-dir DIRECTORY"};
    } else {
      finding.todo =
          "Remove the member, move its data directory away, add the member again, "
          "start it, and disarm the alarm";
      std::string add =
          "member add " + runs::shell_word(name) + " --peer-urls=" + runs::shell_word(base::joined(member->listed.peer_urls, ","));
      std::vector<std::string> client_urls = member->listed.client_urls;
      std::erase_if(client_urls, [](const std::string& url) { return !url.starts_with("http"); });
      if (is_service && !client_urls.empty()) add += " --client-urls=" + runs::shell_word(base::joined(client_urls, ","));
      finding.commands = {command(facts, "member remove " + base::hex(alarm.member)), command(facts, add), command(facts, "alarm disarm")};
    }
  }
  findings.push_back(std::move(finding));
}

void judge_alarms(const ClusterFacts& facts, Findings& findings) {
  bool has_no_space = false;
  for (const ActiveAlarm& alarm : alarms_of(facts)) {
    has_no_space = has_no_space || alarm.kind == "NOSPACE";
    if (alarm.kind == "CORRUPT") judge_corrupt(facts, alarm, findings);
  }
  if (has_no_space) return judge_no_space(facts, findings);
  if (const double share = share_of_key_memory(facts); share >= kQuotaNearly) {
    findings.push_back({.cause = Cause::quota_nearly_full,
                        .what = base::format("The keys use {:.0f} % of their share of the memory", 100 * share),
                        .seen = "lockstep_key_memory_bytes, compared with lockstep_key_memory_max_bytes",
                        .todo = "Erase rows, or restart all members with more memory and a larger --memory-limit"});
  }
  const ProbeResult* const answer = fullest(facts);
  if (answer == nullptr || share_of_quota(*answer) < kQuotaNearly) return;
  Finding finding{Cause::quota_nearly_full, base::format("The store uses {:.0f} % of its quota", 100 * share_of_quota(*answer))};
  for (const MemberFacts& member : facts.members) {
    if (member.answer && share_of_quota(*member.answer) >= kQuotaNearly) finding.members.push_back(name_of(member.listed));
  }
  finding.seen = use_text(*answer);
  // The member raises no alarm in this case (core/node/request/quota.cc).
  const double key_bytes = answer->metrics.sum("lockstep_service_idempotency_key_bytes");
  if (share_of_quota(*answer) >= 1 && key_bytes > quota_of(*answer) / 8) {
    finding.cause = Cause::keys_full;
    finding.what = "Idempotency keys fill the store, so writes that add data are rejected until enough keys have expired";
    finding.seen += ", of which the keys and their responses take " + size_text(key_bytes);
    finding.todo = "Restart all members with a larger --quota-backend-bytes, or give keys a shorter lifetime or smaller responses";
  } else if (answer->service) {
    finding.todo = kShrinkService;
  } else {
    finding.todo =
        "Compact and defragment before puts are rejected, and enable automatic compaction: "
        "--auto-compaction-retention=1 keeps one hour of history. Or restart all members with a larger "
        "--quota-backend-bytes";
    finding.commands = reclaim_commands(facts, *answer);
  }
  findings.push_back(std::move(finding));
}

// etcd does not report free disk space.
void judge_disk(const MemberFacts& member, Findings& findings) {
  const ProbeResult& answer = *member.answer;
  const std::optional<double> free_bytes = answer.metrics.value("lockstep_disk_free_bytes");
  if (!free_bytes) return;
  const std::string name = name_of(member.listed);
  const double size = answer.metrics.value("lockstep_disk_size_bytes").value_or(0);
  const std::string seen = size_text(*free_bytes) + " of " + size_text(size) + " are free";
  const double may_grow = quota_of(answer) - static_cast<double>(answer.status.used_bytes);
  constexpr std::string_view kHelp = "Enlarge the disk, or remove unrelated files from it. Never delete anything in wal/ or store-*/";
  if (*free_bytes < kRefusingBytes) {
    findings.push_back({Cause::disk_full,
                        "The disk of " + name + " is full: the member rejects " + rejected_writes(answer),
                        {name},
                        seen,
                        std::string(kHelp),
                        {}});
  } else if (*free_bytes < kTightBytes) {
    findings.push_back({Cause::disk_nearly_full, "The disk of " + name + " is nearly full", {name}, seen, std::string(kHelp), {}});
  } else if (quota_of(answer) > 0 && *free_bytes < may_grow) {
    findings.push_back({Cause::disk_nearly_full,
                        "The disk of " + name + " will fill up before the store reaches its quota",
                        {name},
                        seen + ", and the store may grow by " + size_text(may_grow),
                        "Enlarge the disk, or restart all members with a smaller --quota-backend-bytes",
                        {}});
  }
}

void judge_repairs(const ClusterFacts& facts, const MemberFacts& member, Findings& findings) {
  const Metrics& metrics = member.answer->metrics;
  const double hours = (static_cast<double>(facts.now) - metrics.value("lockstep_repair_last_timestamp_seconds").value_or(0)) / 3600;
  std::vector<std::string> causes;
  bool has_diverged = false;
  bool had_damage = false;
  for (const Metrics::Sample& sample : metrics.all("lockstep_repairs_total")) {
    if (sample.value > 0) (sample.label("cause") == "divergence" ? has_diverged : had_damage) = true;
    if (sample.value > 0) causes.push_back(base::format("{}: {:.0f}", sample.label("cause"), sample.value));
  }
  if (causes.empty() || hours >= 24) return;
  // A diverged store has valid checksums, so its disk is not the cause.
  std::string advice;
  if (has_diverged && service_of(facts) != nullptr) {
    advice =
        "Its state differed from that of the others. If they went back to old copies of their disks, its quarantine/ has the only copy "
        "of later writes. Otherwise the cause is bad memory or a bug, or, before an upgrade from 0.6.0 is finalized, a handler "
        "that is not deterministic. Remove the cause, because a second divergence within 24 hours stops all writes. ";
  } else if (has_diverged) {
    advice =
        "Its state differed from that of the others, because of bad memory or a bug. Test its memory, because a second divergence "
        "within 24 hours stops all writes. ";
  }
  if (had_damage) advice += "Check its disk and memory, because a third repair within 24 hours is refused. ";
  const std::string name = name_of(member.listed);
  findings.push_back({Cause::repaired,
                      name + " has repaired itself",
                      {name},
                      base::format("{:.1f} h ago; repairs by cause: {}", std::max(hours, 0.0), base::joined(causes)),
                      advice + "The old files are in quarantine/, unless the disk was nearly full",
                      {}});
}

}  // namespace

void judge_store(const ClusterFacts& facts, Findings& findings) {
  judge_alarms(facts, findings);
  for (const MemberFacts& member : facts.members) {
    if (member.answer) judge_disk(member, findings);
    if (member.answer) judge_repairs(facts, member, findings);
  }
}

}  // namespace lockstep
