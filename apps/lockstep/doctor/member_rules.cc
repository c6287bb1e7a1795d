// Rules for availability: which members respond, which one leads, and which peers are connected.
#include <algorithm>
#include <map>

#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

// An etcd member that is this many entries behind in applying rejects new requests.
constexpr std::uint64_t kBehindMax = 5000;

constexpr std::string_view kMute =
    "The process is hung, stopped or starved of CPU. Check its state on its machine: "
    "T means stopped (resume it with `kill -CONT PID`), and D means blocked on disk I/O";
constexpr std::string_view kGone =
    "Start the member on its machine, and check its log for why it exited. If its data is lost, remove it and add a new one";
constexpr std::string_view kAwaitsFounding =
    "Its data directory is empty. If the cluster is new, start all members and run `lockstep found --endpoints DATA-DIR` at one. "
    "Otherwise start the members that have data, or restore a backup";

bool is_awaiting_founding(const ProbeResult& probe) {
  return probe.metrics.sum("lockstep_awaits_founding") > 0 || probe.failure.contains("`lockstep found");
}

std::vector<std::string> start_commands(const ClusterFacts& facts) {
  const std::string service = unit_of(facts);
  return {"systemctl start " + service, "journalctl -u " + service + " -n 50"};
}

std::string show_processes(const ClusterFacts& facts) {
  const bool serves_keys = !facts.members.empty() && service_of(facts) == nullptr;
  return "ps -C " + (serves_keys ? "lockstepd,etcd" : unit_of(facts)) + " -o pid,stat,wchan";
}

std::string why_silent(const MemberFacts& member) {
  std::vector<std::string> texts;
  texts.reserve(member.silent.size());
  for (const ProbeResult& one : member.silent) {
    texts.push_back(one.url + ": " + (one.is_mute ? "accepts connections but does not respond" : one.failure));
  }
  return texts.empty() ? "it advertises no client URL" : base::joined(texts, "; ");
}

bool is_mute(const MemberFacts& member) {
  return std::ranges::any_of(member.silent, [](const ProbeResult& one) { return one.is_mute; });
}

// Whether another member reports an active peer connection to it.
bool is_connected_to_peer(const ClusterFacts& facts, const MemberFacts& member) {
  const std::string id = base::hex(member.listed.id);
  for (const MemberFacts& other : facts.members) {
    if (!other.answer) continue;
    for (const Metrics::Sample& peer : other.answer->metrics.all("etcd_network_active_peers")) {
      if (peer.label("Remote") == id && peer.value > 0) return true;
    }
  }
  return false;
}

struct Voters {
  std::vector<std::string> all;
  std::vector<std::string> silent;
  std::size_t gone = 0;  // the silent voters that are hung, or that no peer is connected to
  bool are_enough() const { return 2 * (all.size() - gone) > all.size(); }
};

Voters voters_of(const ClusterFacts& facts) {
  Voters voters;
  for (const MemberFacts& member : facts.members) {
    if (member.listed.is_learner) continue;
    voters.all.push_back(name_of(member.listed));
    if (member.answer) continue;
    voters.silent.push_back(name_of(member.listed));
    if (is_mute(member) || !is_connected_to_peer(facts, member)) ++voters.gone;
  }
  return voters;
}

// Whether every responding member also provided metrics, which show its peer connections.
bool has_metrics(const ClusterFacts& facts) {
  return std::ranges::none_of(facts.members, [](const MemberFacts& member) { return member.answer && member.answer->metrics.is_empty(); });
}

// The voter that has applied the most entries. The cluster should be recovered from it if the others are lost.
std::string most_advanced(const ClusterFacts& facts) {
  const MemberFacts* found = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || member.listed.is_learner) continue;
    if (found == nullptr || member.answer->status.applied > found->answer->status.applied) found = &member;
  }
  return found == nullptr ? "" : name_of(found->listed);
}

Finding lost_quorum(const ClusterFacts& facts, const Voters& voters) {
  Finding finding{Cause::no_quorum};
  finding.what = base::format("{} of {} voters do not respond: the cluster has lost quorum and cannot accept writes", voters.silent.size(),
                              voters.all.size());
  finding.members = voters.silent;
  std::vector<std::string> seen;
  bool is_any_new = false;
  for (const MemberFacts& member : facts.members) {
    if (member.answer || member.listed.is_learner) continue;
    seen.push_back(name_of(member.listed) + ": " + (member.is_started() ? why_silent(member) : "has never started"));
    is_any_new = is_any_new || !member.is_started();
  }
  finding.seen = base::joined(seen, "; ");
  finding.todo = std::string(is_any_new ? "Start the newly added members now. " : "") +
                 "Restart the failed members with their existing data. Only if they are permanently lost, start " + most_advanced(facts) +
                 ", which has applied the most entries, with --force-new-cluster, and add new members";
  finding.commands = start_commands(facts);
  return finding;
}

void judge_leader(const ClusterFacts& facts, Findings& findings) {
  std::map<std::uint64_t, std::vector<std::string>> followers;  // by leader id; 0: no leader
  for (const MemberFacts& member : facts.members) {
    if (member.answer) followers[member.answer->status.leader].push_back(name_of(member.listed));
  }
  if (followers.empty()) return;
  const std::vector<std::string> lost = followers.contains(0) ? followers[0] : std::vector<std::string>();
  followers.erase(0);
  // A leader that has just lost quorum still reports itself as the leader for a moment.
  const Voters voters = voters_of(facts);
  if (!voters.are_enough() && (followers.empty() || has_metrics(facts))) return findings.push_back(lost_quorum(facts, voters));
  if (followers.empty()) {
    Finding finding{Cause::no_leader};
    finding.what = "The cluster has no leader and cannot accept writes";
    finding.seen = base::format("{} of {} voters respond, and none reported a leader in two checks three seconds apart",
                                voters.all.size() - voters.silent.size(), voters.all.size());
    finding.todo =
        "Check that the members can reach each other's peer URLs, and that slow disks do not make elections time out. "
        "The members' logs show the vote requests";
    finding.commands = {"journalctl -u " + unit_of(facts) + " -n 50", command(facts, "member list -w table")};
    return findings.push_back(std::move(finding));
  }
  if (!lost.empty()) {
    findings.push_back({Cause::cut_off,
                        base::joined(lost) + (lost.size() == 1 ? " has" : " have") + " no leader, although other members have one",
                        lost,
                        "Status reports leader 0",
                        "Check the network between the members' peer URLs for a firewall or a changed address",
                        {command(facts, "member list -w table")}});
  }
  followers.erase(kSomeLeader);
  if (followers.size() > 1) {
    std::vector<std::string> seen;
    seen.reserve(followers.size());
    for (const auto& [leader, names] : followers) seen.push_back(base::joined(names) + " follow " + base::hex(leader));
    findings.push_back({Cause::leaders_differ,
                        "The members report different leaders",
                        {},
                        base::joined(seen, "; "),
                        "Run this check again in a few seconds. If the result is the same, the network between the members is partitioned",
                        {show_status(facts)}});
  }
}

void judge_silent(const ClusterFacts& facts, Findings& findings) {
  const bool are_reported = std::ranges::any_of(findings, [](const Finding& one) { return one.cause == Cause::no_quorum; });
  for (const MemberFacts& member : facts.members) {
    if (member.answer || (are_reported && member.is_started() && !is_mute(member))) continue;
    const std::string name = name_of(member.listed);
    if (!member.is_started()) {
      const std::string peers = base::joined(member.listed.peer_urls, ",");
      findings.push_back(
          {Cause::never_started,
           "A member was added but has never started",
           {name},
           "it has no name yet, and its peer URLs are " + peers,
           member.listed.is_learner ? "Start it or remove it" : "Start it or remove it. Until then it counts as a failed voter",
           {command(facts, "member remove " + name)}});
      continue;
    }
    const auto is_repairing = [](const ProbeResult& one) { return one.metrics.value("lockstep_repair_in_progress").value_or(0) > 0; };
    if (std::ranges::any_of(member.silent, is_repairing)) {
      findings.push_back({Cause::repairing,
                          name + " is repairing itself",
                          {name},
                          "its files are damaged, and it serves no clients",
                          "Keep the other members running. If the repair does not finish, its log says what it waits for",
                          {}});
      continue;
    }
    if (member.silent.empty() && is_connected_to_peer(facts, member)) {
      findings.push_back({Cause::out_of_reach,
                          name + " is running but has no client port",
                          {name},
                          "no check covers it, nor the outboxes while it leads",
                          "Restart the member with the setting listen-client-urls",
                          {}});
      continue;
    }
    if (!is_mute(member) && is_connected_to_peer(facts, member)) {
      findings.push_back({Cause::out_of_reach,
                          name + " is running but unreachable from here",
                          {name},
                          why_silent(member) + "; other members are connected to it",
                          "The member advertises this URL to clients. If they cannot reach it either, restart the member with a different "
                          "--advertise-client-urls",
                          {}});
      continue;
    }
    Finding finding{Cause::member_silent, name + " does not respond", {name},
                    why_silent(member),   std::string(kGone),         start_commands(facts)};
    if (is_mute(member)) {
      finding.todo = kMute;
      finding.commands = {show_processes(facts)};
    }
    findings.push_back(std::move(finding));
  }
}

// Skips members without a leader, which judge_leader() reports.
void judge_links(const ClusterFacts& facts, Findings& findings) {
  const auto is_led = [](const MemberFacts& member) { return member.answer && member.answer->status.leader != 0; };
  for (const MemberFacts& member : facts.members) {
    if (!is_led(member)) continue;
    std::vector<std::string> disconnected;
    for (const MemberFacts& other : facts.members) {
      if (!is_led(other) || other.listed.id == member.listed.id) continue;
      for (const Metrics::Sample& peer : member.answer->metrics.all("etcd_network_active_peers")) {
        if (peer.label("Remote") == base::hex(other.listed.id) && peer.value == 0) disconnected.push_back(name_of(other.listed));
      }
    }
    if (disconnected.empty()) continue;
    findings.push_back({Cause::cut_off,
                        name_of(member.listed) + " is not connected to " + base::joined(disconnected) + ", although both are running",
                        {name_of(member.listed)},
                        "etcd_network_active_peers is 0",
                        "Check the network between their peer URLs for a firewall, a changed address or a certificate problem",
                        {command(facts, "member list -w table")}});
  }
}

void judge_lag(const ClusterFacts& facts, Findings& findings) {
  const std::uint64_t newest = newest_index(facts);
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || newest < member.answer->status.applied + kBehindMax) continue;
    const std::uint64_t behind = newest - member.answer->status.applied;
    findings.push_back({Cause::lagging,
                        base::format("{} is {} entries behind the others", name_of(member.listed), behind),
                        {name_of(member.listed)},
                        base::format("it has applied {}, and {} are committed", member.answer->status.applied, newest),
                        "The member catches up automatically unless its disk, CPU or network is too slow. "
                        "Run this check again in a minute: the lag should be smaller",
                        {show_status(facts)}});
  }
}

void judge_no_response(const ClusterFacts& facts, Findings& findings) {
  Finding finding{Cause::nobody_answers};
  std::vector<std::string> seen;
  bool is_secure = false;
  bool is_any_mute = false;
  bool wants_user = false;
  bool is_taken = false;
  bool awaits_founding = false;
  for (const ProbeResult& answer : facts.answers) {
    wants_user = wants_user || answer.wants_user;
    is_taken = is_taken || answer.is_taken;
    awaits_founding = awaits_founding || is_awaiting_founding(answer);
    seen.push_back(answer.url + ": " + (answer.is_mute ? "accepts connections but does not respond" : answer.failure));
    is_secure = is_secure || answer.failure.contains("tls: ") || answer.failure.contains("x509: ");
    is_any_mute = is_any_mute || answer.is_mute;
  }
  finding.what = facts.answers.size() == 1 ? "No member responds at " + facts.answers[0].url : "No member responds at any endpoint";
  finding.seen = base::joined(seen, "; ");
  if (awaits_founding) {
    finding.todo = kAwaitsFounding;
  } else if (wants_user) {
    finding.todo = "Pass a user with --user, or a service's token with --auth-jwt-token";
  } else if (is_secure) {
    finding.todo = "Pass the members' CA with --cacert, and a client certificate with --cert and --key";
  } else if (is_taken) {
    finding.todo = "The server at this endpoint does not speak gRPC in plain text. If it uses TLS, put https:// before the address";
  } else if (is_any_mute) {
    finding.todo = std::string(kMute) +
                   ". If the member uses TLS, put https:// before the address. "
                   "A member that has just started does not respond until it reaches a quorum";
    finding.commands = {show_processes(facts)};
  } else {
    finding.todo = "Check that the address is correct, and start the member";
    finding.commands = start_commands(facts);
  }
  findings.push_back(std::move(finding));
}

// Returns whether the endpoints serve different services.
bool judge_services(const ClusterFacts& facts, Findings& findings) {
  std::map<std::string, std::vector<std::string>> urls;  // the URLs of each service
  for (const ProbeResult& answer : facts.answers) {
    const std::string name = answer.service ? answer.service->name : "etcd";
    if (answer.failure.empty() && !name.empty()) urls[name].push_back(answer.url);
  }
  if (urls.size() < 2) return false;
  std::vector<std::string> seen;
  seen.reserve(urls.size());
  for (const auto& [name, members] : urls) seen.push_back(name + " at " + base::joined(members));
  findings.push_back({Cause::two_services,
                      "The endpoints belong to different services",
                      {},
                      base::joined(seen, "; "),
                      "Pass the endpoints of one service. If a member advertises one of these URLs, another program has taken its port",
                      {}});
  return true;
}

// After --force-new-cluster, the members that were dropped may still serve among themselves, with the same cluster ID.
void judge_unlisted(const ClusterFacts& facts, Findings& findings) {
  const auto id_of = [](const MemberFacts& member) { return member.listed.id; };
  std::vector<std::string> urls;
  for (const ProbeResult& answer : facts.answers) {
    const bool is_leading = answer.failure.empty() && answer.status.leader != 0 && answer.status.leader == answer.status.member;
    if (is_leading && !std::ranges::contains(facts.members, answer.status.member, id_of)) urls.push_back(answer.url);
  }
  if (urls.empty() || !facts.has_list) return;
  findings.push_back({Cause::two_clusters,
                      "The endpoints belong to two clusters with the same ID, and both accept writes",
                      {},
                      "the member at " + base::joined(urls) + " leads, but the other cluster does not list it",
                      "One member was probably started with --force-new-cluster while the others kept running. Stop one of the clusters, "
                      "keep its data directories, and add its members to the other as new ones",
                      {}});
}

void judge_clusters(const ClusterFacts& facts, Findings& findings) {
  std::map<std::uint64_t, std::vector<std::string>> urls;  // the URLs of each cluster
  for (const ProbeResult& answer : facts.answers) {
    if (answer.failure.empty()) urls[answer.status.cluster].push_back(answer.url);
  }
  if (urls.size() < 2) return judge_unlisted(facts, findings);
  std::vector<std::string> seen;
  seen.reserve(urls.size());
  for (const auto& [cluster, members] : urls) seen.push_back("cluster " + base::hex(cluster) + " at " + base::joined(members));
  findings.push_back({Cause::two_clusters,
                      "The endpoints belong to different clusters",
                      {},
                      base::joined(seen, "; "),
                      "Pass the endpoints of one cluster. If these members should form one cluster, they were started with different "
                      "values of --initial-cluster or --initial-cluster-token. In that case, choose one cluster, move the data "
                      "directories of the other's members away, and add those as new members",
                      {}});
}

}  // namespace

void judge_members(const ClusterFacts& facts, Findings& findings) {
  if (facts.members.empty()) return judge_no_response(facts, findings);
  if (!judge_services(facts, findings)) judge_clusters(facts, findings);
  judge_leader(facts, findings);
  judge_silent(facts, findings);
  judge_links(facts, findings);
  judge_lag(facts, findings);
}

}  // namespace lockstep
