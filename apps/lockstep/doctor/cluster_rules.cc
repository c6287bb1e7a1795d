// Who has a vote, and where clients are sent.
#include <algorithm>

#include "apps/lockstep/client/format.h"
#include "apps/lockstep/doctor/rules.h"

namespace lockstep {

namespace {

constexpr std::size_t kVotersMax = 7;

// As members decide whether a learner may be promoted: it has nine tenths of the log.
bool has_caught_up(const ClusterFacts& facts, const StatusFacts& learner) { return 10 * learner.applied >= 9 * newest_index(facts); }

std::string age_of(const ClusterFacts& facts, const ProbeResult& answer) {
  const double began = answer.figures.value("process_start_time_seconds").value_or(0);
  const double hours = (static_cast<double>(facts.now) - began) / 3600;
  return began == 0 || hours < 1 ? "" : format(", and runs for %.0f h", hours);
}

void judge_learners(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    if (!member.listed.is_learner || !member.answer || !has_caught_up(facts, member.answer->status)) continue;
    const std::string id = hex(member.listed.id);
    findings.push_back({Cause::learner_waits,
                        name_of(member.listed) + " is still a learner: it has everything, and no vote",
                        {name_of(member.listed)},
                        format("it has applied %llu of %llu entries%s", wide(member.answer->status.applied), wide(newest_index(facts)),
                               age_of(facts, *member.answer).c_str()),
                        "Give it a vote, or take it out if nobody needs it",
                        {command(facts, "member promote " + id)}});
  }
}

void judge_voters(const ClusterFacts& facts, Findings& findings) {
  const auto voters = static_cast<std::size_t>(
      std::count_if(facts.members.begin(), facts.members.end(), [](const MemberFacts& member) { return !member.listed.is_learner; }));
  const std::string add = command(facts, "member add NAME --peer-urls=http://HOST:2380");
  const std::string seen = format("%zu voters", voters);
  if (voters == 2) {
    findings.push_back({Cause::two_voters,
                        "There are two voters: if either fails, nobody can write",
                        {},
                        "a majority of 2 is 2",
                        "Add a third member. Two are worse than one",
                        {add}});
  } else if (voters == 1) {
    findings.push_back({Cause::number_of_voters,
                        "There is one voter: if it fails, nobody is served",
                        {},
                        "1 voter",
                        "For a service that has to stay, run three",
                        {add}});
  } else if (voters > kVotersMax) {
    findings.push_back({Cause::number_of_voters,
                        "There are more voters than are of use: each write waits for a majority of them",
                        {},
                        seen,
                        "Five bear two failures, and seven bear three",
                        {}});
  } else if (voters > 0 && voters % 2 == 0) {
    findings.push_back({Cause::number_of_voters,
                        format("An even number of voters bears no more failures than %zu", voters - 1),
                        {},
                        seen,
                        "Add a member, or take one out",
                        {add}});
  }
}

// One address for all members is a proxy's, unless it means whatever machine it is read on.
bool is_shared(const ClusterFacts& facts, const std::string& url) {
  const auto has_it = [&url](const MemberFacts& member) {
    const std::vector<std::string>& urls = member.listed.client_urls;
    return std::find(urls.begin(), urls.end(), url) != urls.end();
  };
  return !is_on_this_machine(url) && std::count_if(facts.members.begin(), facts.members.end(), has_it) > 1;
}

}  // namespace

void judge_group(const ClusterFacts& facts, Findings& findings) {
  if (!facts.has_list) return;
  judge_learners(facts, findings);
  judge_voters(facts, findings);
}

void judge_addresses(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    for (const ProbeResult& silent : member.silent) {
      if (!member.answer) continue;  // that is no matter of addresses
      const std::string name = name_of(member.listed);
      findings.push_back({Cause::out_of_reach,
                          "Nobody answers here at an address where clients of " + name + " are sent",
                          {name},
                          silent.url + ": " + silent.failure + "; it answers at " + member.answer->url,
                          "If clients cannot reach it either, start the member with another --advertise-client-urls",
                          {}});
    }
    for (const ProbeResult& other : member.foreign) {
      if (is_shared(facts, other.url)) continue;
      const std::string name = name_of(member.listed);
      findings.push_back({Cause::wrong_address,
                          "Clients that are sent to " + name + " reach another member",
                          {name},
                          other.url + " is told for " + hex(member.listed.id) + ", and " + hex(other.status.member) + " answers there",
                          "Start " + name + " with an --advertise-client-urls that leads to it from everywhere",
                          {}});
    }
  }
}

}  // namespace lockstep
