// Who answers, who leads, and who hears whom.
#include <algorithm>
#include <map>

#include "apps/lockstep/client/format.h"
#include "apps/lockstep/doctor/rules.h"

namespace lockstep {

namespace {

// From it on a member of etcd refuses new requests, since it applies too slowly.
constexpr std::uint64_t kBehindMax = 5000;

constexpr std::string_view kMute =
    "Its process hangs or is stopped, or its machine has no time for it. Look at the process there: T is a stopped one, which `kill -CONT PID` wakes, and D one that waits for its disk";
constexpr std::string_view kShowProcesses = "ps -C lockstepd,etcd -o pid,stat,wchan";
constexpr std::string_view kGone = "On its machine, start it again, and see in its log why it ended";

std::vector<std::string> start_commands(const ClusterFacts& facts) {
  const std::string service = service_of(facts);
  return {"systemctl start " + service, "journalctl -u " + service + " -n 50"};
}

std::string why_silent(const MemberFacts& member) {
  std::vector<std::string> texts;
  for (const ProbeResult& one : member.silent) {
    texts.push_back(one.url + ": " + (one.is_mute ? "takes connections, and says nothing" : one.failure));
  }
  return texts.empty() ? "it tells no address for clients" : joined(texts, "; ");
}

bool is_mute(const MemberFacts& member) {
  return std::any_of(member.silent.begin(), member.silent.end(), [](const ProbeResult& one) { return one.is_mute; });
}

// Another member says that it answers.
bool is_heard(const ClusterFacts& facts, const MemberFacts& member) {
  const std::string id = hex(member.listed.id);
  for (const MemberFacts& other : facts.members) {
    if (!other.answer) continue;
    for (const Metrics::Sample& peer : other.answer->figures.all("etcd_network_active_peers")) {
      if (peer.label("Remote") == id && peer.value > 0) return true;
    }
  }
  return false;
}

struct Voters {
  std::vector<std::string> all;
  std::vector<std::string> silent;
  std::size_t gone = 0;  // of the silent ones, those of whom nobody else hears
  bool are_enough() const { return 2 * (all.size() - gone) > all.size(); }
};

Voters voters_of(const ClusterFacts& facts) {
  Voters voters;
  for (const MemberFacts& member : facts.members) {
    if (member.listed.is_learner) continue;
    voters.all.push_back(name_of(member.listed));
    if (member.answer) continue;
    voters.silent.push_back(name_of(member.listed));
    if (is_mute(member) || !is_heard(facts, member)) ++voters.gone;
  }
  return voters;
}

// Whoever answers also tells whom it hears.
bool has_figures(const ClusterFacts& facts) {
  return std::none_of(facts.members.begin(), facts.members.end(),
                      [](const MemberFacts& member) { return member.answer && member.answer->figures.is_empty(); });
}

// With the most of the log: the one to go on with, if the others never come back.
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
  finding.what = format("%zu of %zu voters do not answer: without a majority nobody can write", voters.silent.size(), voters.all.size());
  finding.members = voters.silent;
  std::vector<std::string> seen;
  bool is_any_new = false;
  for (const MemberFacts& member : facts.members) {
    if (member.answer || member.listed.is_learner) continue;
    seen.push_back(name_of(member.listed) + ": " + (member.is_started() ? why_silent(member) : "has never started"));
    is_any_new = is_any_new || !member.is_started();
  }
  finding.seen = joined(seen, "; ");
  finding.todo = std::string(is_any_new ? "Start those that were added, at once. " : "") +
                 "On their machines, start them again, with the data that they had. Only if they are lost for good: start " +
                 most_advanced(facts) + ", which has most of the log, with --force-new-cluster, and add new members";
  finding.commands = start_commands(facts);
  return finding;
}

void judge_leader(const ClusterFacts& facts, Findings& findings) {
  std::map<std::uint64_t, std::vector<std::string>> followers;  // of each leader; 0: of none
  for (const MemberFacts& member : facts.members) {
    if (member.answer) followers[member.answer->status.leader].push_back(name_of(member.listed));
  }
  if (followers.empty()) return;
  const std::vector<std::string> lost = followers.count(0) > 0 ? followers[0] : std::vector<std::string>();
  followers.erase(0);
  // A leader that has just lost the others believes for a moment that it still leads.
  const Voters voters = voters_of(facts);
  if (!voters.are_enough() && (followers.empty() || has_figures(facts))) return findings.push_back(lost_quorum(facts, voters));
  if (followers.empty()) {
    Finding finding{Cause::no_leader};
    finding.what = "The members have no leader: nobody can write";
    finding.seen = format("%zu of %zu voters answer here, and none of them knew one twice in three seconds",
                          voters.all.size() - voters.silent.size(), voters.all.size());
    finding.todo =
        "Look whether the members reach each other at their peer URLs, and whether their disks are so slow that no election ends. The logs say who asked whom for votes";
    finding.commands = {"journalctl -u " + service_of(facts) + " -n 50", command(facts, "member list -w table")};
    return findings.push_back(std::move(finding));
  }
  if (!lost.empty()) {
    findings.push_back({Cause::cut_off,
                        joined(lost) + (lost.size() == 1 ? " knows" : " know") + " no leader, although others have one",
                        lost,
                        "leader 0 in its status",
                        "Look at the network between the members, at their peer URLs: a firewall, or a changed address",
                        {command(facts, "member list -w table")}});
  }
  followers.erase(kSomeLeader);
  if (followers.size() > 1) {
    std::vector<std::string> seen;
    seen.reserve(followers.size());
    for (const auto& [leader, names] : followers) seen.push_back(joined(names) + " follow " + hex(leader));
    findings.push_back({Cause::leaders_differ,
                        "The members name different leaders",
                        {},
                        joined(seen, "; "),
                        "Ask again in a few seconds. If it stays, some of them are cut off from the others",
                        {command(facts, "endpoint status -w table", all_endpoints(facts))}});
  }
}

void judge_silent(const ClusterFacts& facts, Findings& findings) {
  const bool are_told = std::any_of(findings.begin(), findings.end(), [](const Finding& one) { return one.cause == Cause::no_quorum; });
  for (const MemberFacts& member : facts.members) {
    if (member.answer || (are_told && member.is_started() && !is_mute(member))) continue;
    const std::string name = name_of(member.listed);
    if (!member.is_started()) {
      const std::string peers = joined(member.listed.peer_urls, ",");
      findings.push_back({Cause::never_started,
                          "A member was added, and has never started",
                          {name},
                          "no name, and " + peers + " for its peers",
                          member.listed.is_learner ? "Start it, or take it out again"
                                                   : "Start it, or take it out again: until then it counts as one that failed",
                          {command(facts, "member remove " + name)}});
      continue;
    }
    if (!is_mute(member) && is_heard(facts, member)) {
      findings.push_back(
          {Cause::out_of_reach,
           name + " runs, and cannot be reached from here",
           {name},
           why_silent(member) + "; other members hear it",
           "Clients are sent to this address. If they cannot reach it either, start the member with another --advertise-client-urls",
           {}});
      continue;
    }
    Finding finding{Cause::member_silent, name + " does not answer", {name}, why_silent(member), std::string(kGone), start_commands(facts)};
    if (is_mute(member)) {
      finding.todo = kMute;
      finding.commands = {std::string(kShowProcesses)};
    }
    findings.push_back(std::move(finding));
  }
}

// Of a member that knows no leader that is told already.
void judge_links(const ClusterFacts& facts, Findings& findings) {
  const auto is_led = [](const MemberFacts& member) { return member.answer && member.answer->status.leader != 0; };
  for (const MemberFacts& member : facts.members) {
    if (!is_led(member)) continue;
    std::vector<std::string> unheard;
    for (const MemberFacts& other : facts.members) {
      if (!is_led(other) || other.listed.id == member.listed.id) continue;
      for (const Metrics::Sample& peer : member.answer->figures.all("etcd_network_active_peers")) {
        if (peer.label("Remote") == hex(other.listed.id) && peer.value == 0) unheard.push_back(name_of(other.listed));
      }
    }
    if (unheard.empty()) continue;
    findings.push_back({Cause::cut_off,
                        name_of(member.listed) + " does not hear " + joined(unheard) + ", although both run",
                        {name_of(member.listed)},
                        "etcd_network_active_peers is 0",
                        "Look at the network between them, at their peer URLs: a firewall, a changed address, or certificates",
                        {command(facts, "member list -w table")}});
  }
}

void judge_distance(const ClusterFacts& facts, Findings& findings) {
  const std::uint64_t newest = newest_index(facts);
  for (const MemberFacts& member : facts.members) {
    if (!member.answer || newest < member.answer->status.applied + kBehindMax) continue;
    const std::uint64_t behind = newest - member.answer->status.applied;
    findings.push_back(
        {Cause::lagging,
         format("%s is %llu entries behind the others", name_of(member.listed).c_str(), wide(behind)),
         {name_of(member.listed)},
         format("it has applied %llu, and %llu are committed", wide(member.answer->status.applied), wide(newest)),
         "It catches up by itself, unless its disk, its processor or its network is too slow. Ask again in a minute: the number should fall",
         {command(facts, "endpoint status -w table", all_endpoints(facts))}});
  }
}

void judge_nobody(const ClusterFacts& facts, Findings& findings) {
  Finding finding{Cause::nobody_answers};
  std::vector<std::string> seen;
  bool is_secure = false;
  bool is_any_mute = false;
  bool wants_user = false;
  bool is_taken = false;
  for (const ProbeResult& answer : facts.answers) {
    wants_user = wants_user || answer.wants_user;
    is_taken = is_taken || answer.is_taken;
    seen.push_back(answer.url + ": " + (answer.is_mute ? "takes connections, and says nothing" : answer.failure));
    is_secure = is_secure || answer.failure.find("tls: ") != std::string::npos || answer.failure.find("x509: ") != std::string::npos;
    is_any_mute = is_any_mute || answer.is_mute;
  }
  finding.what = facts.answers.size() == 1 ? "Nobody answers at " + facts.answers[0].url : "Nobody answers at any address";
  finding.seen = joined(seen, "; ");
  if (wants_user) {
    finding.todo = "Name a user with --user";
  } else if (is_secure) {
    finding.todo = "Name the authority of the members with --cacert, and a certificate for them with --cert and --key";
  } else if (is_taken) {
    finding.todo =
        "Somebody listens there who does not speak as etcd does in the clear. If it wants TLS, write https:// before the address";
  } else if (is_any_mute) {
    finding.todo =
        std::string(kMute) + ". If it wants TLS, write https:// before the address. A member that has just started waits for a majority";
    finding.commands = {std::string(kShowProcesses)};
  } else {
    finding.todo = "Look whether the address is right, and start the member";
    finding.commands = start_commands(facts);
  }
  findings.push_back(std::move(finding));
}

void judge_clusters(const ClusterFacts& facts, Findings& findings) {
  std::map<std::uint64_t, std::vector<std::string>> urls;  // of each cluster
  for (const ProbeResult& answer : facts.answers) {
    if (answer.failure.empty()) urls[answer.status.cluster].push_back(answer.url);
  }
  if (urls.size() < 2) return;
  std::vector<std::string> seen;
  seen.reserve(urls.size());
  for (const auto& [cluster, members] : urls) seen.push_back("cluster " + hex(cluster) + " at " + joined(members));
  findings.push_back(
      {Cause::two_clusters,
       "These addresses belong to different clusters",
       {},
       joined(seen, "; "),
       "Name members of one cluster. If they should be one, they were started with different --initial-cluster or --initial-cluster-token: delete the data of those that have nothing worth keeping, and add them to the others",
       {}});
}

}  // namespace

void judge_members(const ClusterFacts& facts, Findings& findings) {
  if (facts.members.empty()) return judge_nobody(facts, findings);
  judge_clusters(facts, findings);
  judge_leader(facts, findings);
  judge_silent(facts, findings);
  judge_links(facts, findings);
  judge_distance(facts, findings);
}

}  // namespace lockstep
