// Rules for voters, learners and advertised client URLs.
#include <algorithm>

#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

constexpr std::size_t kVotersMax = 7;

// This is the same test that members use for promotion: the learner has 90% of the log.
bool has_caught_up(const ClusterFacts& facts, const StatusFacts& learner) { return 10 * learner.applied >= 9 * newest_index(facts); }

std::string age_of(const ClusterFacts& facts, const ProbeResult& answer) {
  const double began = answer.metrics.value("process_start_time_seconds").value_or(0);
  const double hours = (static_cast<double>(facts.now) - began) / 3600;
  return began == 0 || hours < 1 ? "" : base::format(", and has been running for {:.0f} h", hours);
}

void judge_learners(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    if (!member.listed.is_learner || !member.answer || !has_caught_up(facts, member.answer->status)) continue;
    const std::string id = base::hex(member.listed.id);
    findings.push_back({Cause::learner_waits,
                        name_of(member.listed) + " has caught up but is still a learner, so it cannot vote",
                        {name_of(member.listed)},
                        base::format("it has applied {} of {} entries{}", member.answer->status.applied, newest_index(facts),
                                     age_of(facts, *member.answer)),
                        "Promote it to a voter, or remove it if you do not need it",
                        {command(facts, "member promote " + id)}});
  }
}

void judge_voters(const ClusterFacts& facts, Findings& findings) {
  const auto voters =
      static_cast<std::size_t>(std::ranges::count_if(facts.members, [](const MemberFacts& member) { return !member.listed.is_learner; }));
  const std::string add = command(facts, "member add NAME --peer-urls=http://HOST:2380");
  const std::string seen = base::format("{} voters", voters);
  if (voters == 2) {
    findings.push_back({Cause::two_voters,
                        "The cluster has two voters: if either fails, writes stop",
                        {},
                        "the quorum of 2 voters is 2",
                        "Add a third member. Two voters are less available than one",
                        {add}});
  } else if (voters == 1) {
    findings.push_back({Cause::number_of_voters,
                        "The cluster has one voter: if it fails, the service is down",
                        {},
                        "1 voter",
                        "For high availability, run three members. Add each as a learner, and promote it when it has started",
                        {add + " --learner"}});
  } else if (voters > kVotersMax) {
    findings.push_back({Cause::number_of_voters,
                        "The cluster has more than seven voters: every write waits for a majority of them",
                        {},
                        seen,
                        "Remove some members. Five voters tolerate two failures, and seven tolerate three",
                        {}});
  } else if (voters > 0 && voters % 2 == 0) {
    findings.push_back({Cause::number_of_voters,
                        base::format("An even number of voters tolerates no more failures than {} voters", voters - 1),
                        {},
                        seen,
                        "Add or remove one member",
                        {add}});
  }
}

// A URL that several members advertise belongs to a proxy, unless it is a loopback address.
bool is_shared(const ClusterFacts& facts, const std::string& url) {
  const auto has_it = [&url](const MemberFacts& member) {
    const std::vector<std::string>& urls = member.listed.client_urls;
    return std::ranges::contains(urls, url);
  };
  return !is_on_this_machine(url) && std::ranges::count_if(facts.members, has_it) > 1;
}

}  // namespace

void judge_membership(const ClusterFacts& facts, Findings& findings) {
  if (!facts.has_list) return;
  judge_learners(facts, findings);
  judge_voters(facts, findings);
}

void judge_addresses(const ClusterFacts& facts, Findings& findings) {
  for (const MemberFacts& member : facts.members) {
    for (const ProbeResult& silent : member.silent) {
      if (!member.answer) continue;  // judge_silent() reports this member
      const std::string name = name_of(member.listed);
      findings.push_back({Cause::out_of_reach,
                          "A client URL that " + name + " advertises is unreachable from here",
                          {name},
                          silent.url + ": " + silent.failure + "; the member responds at " + member.answer->url,
                          "If clients cannot reach that URL either, restart the member with a different --advertise-client-urls",
                          {}});
    }
    for (const ProbeResult& other : member.foreign) {
      if (is_shared(facts, other.url)) continue;
      const std::string name = name_of(member.listed);
      findings.push_back(
          {Cause::wrong_address,
           "A client URL that " + name + " advertises leads to another member",
           {name},
           other.url + " is advertised by " + base::hex(member.listed.id) + ", but " + base::hex(other.status.member) + " responds there",
           "Restart " + name + " with an --advertise-client-urls that reaches it from every client",
           {}});
    }
  }
}

}  // namespace lockstep
