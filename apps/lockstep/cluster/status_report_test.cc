#include "apps/lockstep/cluster/status_report.h"

#include <doctest/doctest.h>

#include <functional>
#include <ostream>

#include "apps/lockstep/doctor/test_facts.h"

namespace lockstep {

TEST_CASE("the status shows every member, then the problems") {
  ClusterFacts facts = healthy_cluster(4);
  make_service(facts);
  facts.members[3].listed.is_learner = true;
  facts.members[0].answer->status.errors = {"memberID:2 alarm:NOSPACE"};
  facts.members[1].answer->status.errors = {"memberID:2 alarm:NOSPACE", "no peer can connect"};
  silence(facts, 2);
  CHECK_EQ(status_text(facts, cluster_status(facts)),
           "degraded: cluster 4d of jobs.Queue\n"
           "\n"
           "NAME  ID  ROLE      STATE        VERSION  TERM  COMMITTED  APPLIED  SIZE    ENDPOINT\n"
           "m1    1   leader    up           1        2     20000      20000    2.0 MB  http://127.0.0.1:1001\n"
           "m2    2   follower  up           1        2     20000      20000    2.0 MB  http://127.0.0.1:1002\n"
           "m3    3   voter     unreachable  -        -     -          -        -       http://127.0.0.1:1003\n"
           "m4    4   learner   up           1        2     20000      20000    2.0 MB  http://127.0.0.1:1004\n"
           "\n"
           "m3 does not respond (http://127.0.0.1:1003: connection refused).\n"
           "Alarm NOSPACE on m2 (2).\n"
           "m2 reports: no peer can connect.\n"
           "`lockstep doctor` with the same arguments suggests fixes.\n");
  const Json json = status_json(facts, cluster_status(facts));
  CHECK_EQ(json["alarms"].dump(), R"([{"alarm":"NOSPACE","member":"2"}])");
  CHECK_EQ(json["members"][0]["role"], "leader");
  CHECK_EQ(json["members"][0]["status"]["applied"], 20000);
  CHECK_EQ(json["members"][2]["state"], "unreachable");
}

TEST_CASE("a cluster is unavailable only if it cannot serve clients") {
  struct Case {
    std::string_view name;
    std::function<void(ClusterFacts&)> change;
    std::string_view verdict;
  };
  const auto lose_leader = [](ClusterFacts& facts) {
    for (MemberFacts& member : facts.members) member.answer->status.leader = 0;
  };
  const auto report = [](const std::string& metrics) {
    return [metrics](ClusterFacts& facts) {
      for (MemberFacts& member : facts.members) member.answer->metrics = Metrics(metrics + "\n");
    };
  };
  const Case cases[] = {
      {"an upgrade waits", report("lockstep_upgrade_unfinalized 1"), "healthy"},
      {"it waits below the floor", report("lockstep_feature_level_needed 22"), "unavailable"},
      {"it waits for its hook", report(R"(lockstep_service_unfinished_work{kind="founding",name=""} 1)"), "unavailable"},
      {"nothing", [](ClusterFacts&) {}, "healthy"},
      {"one is cut off", [](ClusterFacts& facts) { facts.members[2].answer->status.leader = 0; }, "degraded"},
      {"one lags", [](ClusterFacts& facts) { facts.members[2].answer->status.applied = 1; }, "degraded"},
      {"the list is denied", [](ClusterFacts& facts) { facts.has_list = false; }, "degraded"},
      {"two clusters", [](ClusterFacts& facts) { facts.answers[2].status.cluster = 78; }, "degraded"},
      {"no leader", lose_leader, "unavailable"},
      {"none responds", [](ClusterFacts& facts) { facts.members.clear(); }, "unavailable"},
  };
  for (const Case& one : cases) {
    CAPTURE(one.name);
    ClusterFacts facts = healthy_cluster(3);
    one.change(facts);
    const ClusterStatus status = cluster_status(facts);
    CHECK(status_text(facts, status).starts_with(one.verdict));
    CHECK_EQ(status.problems.empty(), one.verdict == "healthy");
  }
}

}  // namespace lockstep
