// Tests the endpoint oracle with valid and impossible responses.
#include "sim/node/metrics/endpoint_oracle.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <string_view>

#include "core/base/log_entry.h"
#include "sim/etcd/metrics/etcd_pages.h"

namespace sim::etcd {

namespace {

constexpr std::uint64_t kShownMember = 0xa;

struct PageJury {
  PageJury() {
    roster.on_identified(0, base::MemberId(kShownMember));
    oracle.on_committed(base::LogIndex(7));
  }
  std::string verdict_after(std::string_view path, int status, std::string_view body) {
    oracle.on_page({0, 1, path, status, body}, {});
    return findings.verdict().message;
  }
  Findings findings;
  KvOracle log{findings, StaleReads::anything, Writers::workload};
  Roster roster{1, 1};
  EtcdPages pages{log};
  EndpointOracle oracle{log.alarms(), pages, roster, findings};
};

struct ShownPage {
  std::string_view path;
  int status;
  std::string body;
  std::string_view fault;  // empty: the response is valid
};

std::string vars(std::string_view status) { return R"({"file_descriptor_limit":9,"raft.status":{)" + std::string(status) + "}}"; }
std::string load(std::string_view slowest) {
  return R"({"is_root":true,"groups":[],"watchers":1,"watchers_behind":0,"slowest":[)" + std::string(slowest) + "]}";
}
std::string figures(std::string_view watchers) {
  return R"({"history":{"milliseconds_ago":[9,1],"milliseconds":[8,8],"writes":[0,1],"reads":[0,1],"half_of_requests_us":[null,3],)"
         R"("most_requests_us":[null,4],"half_of_syncs_us":[1,1],"most_syncs_us":[1,1],"leader_changes":[0,0],"store_bytes":[1,1],)"
         R"("memory_bytes":[1,1],)" +
         std::string(watchers) + R"("slow_watchers":[0,1]}})";
}

}  // namespace

TEST_CASE("a plan line names an endpoint and a machine") {
  const auto parsed = [](const std::string& what) { return parse_metrics_line({0, 3, std::chrono::seconds(1), what}); };
  for (const std::string what : {"metrics 2", "page /ui/figures 2", "page /health?serializable=true 0"}) {
    REQUIRE(parsed(what).has_value());
    CHECK_EQ(to_text(**parsed(what)), what);
  }
  CHECK_FALSE(parsed("put a 1")->has_value());
  for (const std::string what : {"metrics", "metrics x", "page 2", "page figures 2", "page /health"}) CHECK_FALSE(parsed(what).has_value());
}

TEST_CASE_FIXTURE(PageJury, "a member of an old cluster may report that it is still starting") {
  const EtcdPages old_pages{log, true};
  EndpointOracle old_oracle{log.alarms(), old_pages, roster, findings};
  old_oracle.on_page({0, 1, "/readyz", 503, "[+]a ok\n[+]b ok\n[+]c ok\n[+]d ok\n[-]serving failed: the member is still starting\n\n"}, {});
  CHECK(findings.is_clean());
}

TEST_CASE("valid responses pass, and impossible ones are reported") {
  const ShownPage cases[] = {
      {"/version", 200, R"({"etcdserver":"3.7.1","etcdcluster":"not_decided"})", ""},
      {"/version", 200, R"({"etcdserver":"3.7.1","etcdcluster":"3.6.0"})", ""},
      {"/version", 200, R"({"etcdserver":"3.7.1","etcdcluster":"3.8.0"})", "the cluster version is 3.8.0"},
      {"/version", 404, "404 page not found\n", "its status is 404"},
      {"/health", 200, R"({"health":"true","reason":""})", ""},
      {"/health", 503, "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n", ""},
      {"/health", 200, R"({"health":"false","reason":"RAFT NO LEADER"})", "its status is 200"},
      {"/health", 503, "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n", "an alarm that was never active"},
      {"/health", 503, "503 Service Unavailable: there is no memory for it\n", ""},
      {"/livez?verbose", 200, "[+]serializable_read ok\nok\n", ""},
      {"/livez?verbose", 503, "[-]serializable_read failed: etcdserver: server stopped\n\n", ""},
      {"/livez?verbose", 200, "[-]serializable_read failed: etcdserver: server stopped\nok\n", "does not follow from its checks"},
      {"/readyz?verbose", 200, "[+]serializable_read ok\nok\n", "1 checks instead of 4"},
      {"/readyz", 503, "[+]a ok\n[+]b ok\n[+]c ok\n[+]d ok\n[-]serving failed: the member is stopping\n\n", ""},
      {"/readyz", 503, "[+]a ok\n[+]b ok\n[+]c ok\n[+]d ok\n[-]serving failed: the member is still starting\n\n", "5 checks instead of 4"},
      {"/debug/vars", 200,
       vars(R"("id":"a","commit":7,"applied":6,"lead":"a","raftState":"StateLeader","progress":{"a":{"match":7,"next":8}})"), ""},
      {"/debug/vars", 200, vars(R"("id":"a","commit":7,"applied":6,"lead":"b","raftState":"StateFollower","progress":{})"), ""},
      {"/debug/vars", 200, vars(R"("id":"b","commit":7,"applied":6,"lead":"a","raftState":"StateFollower","progress":{})"),
       "the wrong member ID b"},
      {"/debug/vars", 200, vars(R"("id":"a","commit":8,"applied":6,"lead":"b","raftState":"StateFollower","progress":{})"),
       "it reports commit index 8"},
      {"/debug/vars", 200, vars(R"("id":"a","commit":7,"applied":8,"lead":"b","raftState":"StateFollower","progress":{})"),
       "its applied index exceeds"},
      {"/debug/vars", 200, vars(R"("id":"a","commit":7,"applied":7,"lead":"a","raftState":"StateFollower","progress":{})"),
       "but names the leader a"},
      {"/ui/figures", 200, figures(R"("watchers":[0,1],)"), ""},
      {"/ui/figures", 200, figures(R"("watchers":[0,0],)"), "more slow watchers than watchers"},
      {"/ui/figures", 200, figures(""), "its history lacks watchers"},
      {"/ui/load", 200,
       load(R"({"method":"Txn","content":"compare:<> success:<> failure:<>","microseconds":2000},)"
            R"({"method":"Put","content":"key:\"a\" ","microseconds":1500})"),
       ""},
      {"/ui/load", 200, load(R"({"method":"Txn","content":"","microseconds":2000})"), "a slow Txn is described as"},
      {"/ui/load", 200, load(R"({"method":"Status","microseconds":1500},{"method":"Status","microseconds":2000})"), "not in order"},
      {"/ui/sizes", 503, R"({"code":14,"message":"etcdserver: server stopped"})", ""},
      {"/ui/load", 400, "{}", "its status is 400"},  // there are no users
      {"/ui/sizes", 200, R"({"keys":2,"bytes":10,"groups":[{"keys":2,"bytes":10}]})", ""},
      {"/ui/sizes", 200, R"({"keys":2,"bytes":10,"groups":[{"keys":3,"bytes":10}]})", "a key group is larger"},
      {"/ui/sizes", 200, R"({"keys":2,"bytes":10,"groups":[{"keys":2,"bytes":0}]})", "keys without bytes"},
  };
  for (const ShownPage& c : cases) {
    CAPTURE(c.path);
    CAPTURE(c.body);
    PageJury judge;
    const std::string said = judge.verdict_after(c.path, c.status, c.body);
    CHECK_EQ(said.empty(), c.fault.empty());
    CHECK_NE(said.find(c.fault), std::string::npos);
    CHECK_EQ(judge.oracle.count(), 1);
  }
}

}  // namespace sim::etcd
