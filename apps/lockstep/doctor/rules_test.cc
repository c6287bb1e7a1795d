#include "apps/lockstep/doctor/rules.h"

#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/test_facts.h"
#include "core/base/text.h"
#include "core/node/level_list.h"

namespace lockstep {

namespace {

std::string causes_of(const ClusterFacts& facts) {
  std::vector<std::string> words;
  for (const Finding& finding : judge(facts)) words.emplace_back(to_text(finding.cause));
  return base::joined(words, " ");
}

ProbeResult& answer_of(ClusterFacts& facts, std::size_t index) { return *facts.members[index].answer; }

void set_metrics(ClusterFacts& facts, std::size_t index, const std::string& page) { answer_of(facts, index).metrics = Metrics(page); }

std::string histogram(const std::string& name, double fast, double all, const std::string& bound, const std::string& labels = "") {
  const std::string before = name + "_bucket{" + labels + (labels.empty() ? "" : ",") + "le=\"";
  return before + bound + "\"} " + std::to_string(fast) + "\n" + before + "+Inf\"} " + std::to_string(all) + "\n";
}

}  // namespace

TEST_CASE("each problem is reported with its cause, the most severe first") {
  struct Case {
    std::string_view name;
    std::size_t members;
    std::function<void(ClusterFacts&)> change;
    std::string_view causes;
  };
  const std::vector<Case> cases = {
      {"nothing", 3, [](ClusterFacts&) {}, ""},
      {"one member", 1, [](ClusterFacts&) {}, "number-of-voters"},
      {"two", 2, [](ClusterFacts&) {}, "two-voters"},
      {"four", 4, [](ClusterFacts&) {}, "number-of-voters"},
      {"nine", 9, [](ClusterFacts&) {}, "number-of-voters"},
      {"one is dead", 3, [](ClusterFacts& facts) { silence(facts, 2); }, "member-silent"},
      {"one of two is dead", 2,
       [](ClusterFacts& facts) {
         silence(facts, 0);
         answer_of(facts, 1).status.leader = 0;
       },
       "no-quorum two-voters"},
      {"the others cannot be reached from here", 3,
       [](ClusterFacts& facts) {
         silence(facts, 1, "no route to host");
         set_metrics(facts, 0, "etcd_network_active_peers{Local=\"1\",Remote=\"2\"} 1\n");
       },
       "out-of-reach"},
      {"one is stopped, but its connections are still open", 3,
       [](ClusterFacts& facts) {
         silence(facts, 1, "timed out", true);
         set_metrics(facts, 0, "etcd_network_active_peers{Local=\"1\",Remote=\"2\"} 1\n");
       },
       "member-silent"},
      {"all run, but there is no leader", 3,
       [](ClusterFacts& facts) {
         for (std::size_t i = 0; i < 3; ++i) answer_of(facts, i).status.leader = 0;
       },
       "no-leader"},
      {"one has lost the others", 3, [](ClusterFacts& facts) { answer_of(facts, 2).status.leader = 0; }, "cut-off"},
      {"two leaders", 3, [](ClusterFacts& facts) { answer_of(facts, 2).status.leader = 3; }, "leaders-differ"},
      {"two are not connected to each other", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 1, "etcd_network_active_peers{Local=\"2\",Remote=\"3\"} 0\n"); }, "cut-off"},
      {"one was added and never started", 3,
       [](ClusterFacts& facts) {
         silence(facts, 2);
         facts.members[2].listed.name.clear();
         facts.members[2].silent.clear();
       },
       "never-started"},
      {"a handler has crashed once, and another twice", 1,
       [](ClusterFacts& facts) {
         set_metrics(facts, 0, "lockstep_service_disabled_method{method=\"Get\"} 0\nlockstep_service_disabled_method{method=\"Put\"} 1\n");
       },
       "method-disabled number-of-voters"},
      {"one is far behind", 3, [](ClusterFacts& facts) { answer_of(facts, 1).status.applied = 10'000; }, "lagging"},
      {"a learner that could vote", 4, [](ClusterFacts& facts) { facts.members[3].listed.is_learner = true; }, "learner-waits"},
      {"a learner that has not caught up", 4,
       [](ClusterFacts& facts) {
         facts.members[3].listed.is_learner = true;
         answer_of(facts, 3).status.applied = 17'000;
       },
       ""},
      {"a corrupt member", 3, [](ClusterFacts& facts) { answer_of(facts, 0).status.errors = {"memberID:2 alarm:CORRUPT "}; }, "corrupt"},
      {"corrupt, with no member identified", 3, [](ClusterFacts& facts) { answer_of(facts, 0).status.errors = {"alarm:CORRUPT"}; },
       "corrupt"},
      {"no space, and a dead member", 3,
       [](ClusterFacts& facts) {
         answer_of(facts, 0).status.errors = {"memberID:2  alarm:NOSPACE"};
         silence(facts, 2);
       },
       "no-space member-silent"},
      {"a quota nearly full", 3, [](ClusterFacts& facts) { answer_of(facts, 1).status.store_bytes = 1'700'000'000; }, "quota-nearly-full"},
      {"the same on lockstepd, which does not count free pages", 3,
       [](ClusterFacts& facts) {
         answer_of(facts, 1).status.store_bytes = 1'700'000'000;
         set_metrics(facts, 1, "lockstep_feature_level " + std::to_string(node::to_number(node::kNewestLevel)) + "\n");
       },
       ""},
      {"a full disk", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 1, "lockstep_disk_free_bytes 3e7\nlockstep_disk_size_bytes 1e10\n"); }, "disk-full"},
      {"a disk nearly full", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 1, "lockstep_disk_free_bytes 3e8\nlockstep_disk_size_bytes 1e10\n"); },
       "disk-nearly-full"},
      {"a disk smaller than the quota", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 1, "lockstep_disk_free_bytes 1e9\nlockstep_disk_size_bytes 1e10\n"); },
       "disk-nearly-full"},
      {"a recent repair", 3,
       [](ClusterFacts& facts) {
         set_metrics(
             facts, 1,
             "lockstep_repairs_total{cause=\"store\"} 1\nlockstep_repair_last_timestamp_seconds " + std::to_string(facts.now) + "\n");
       },
       "repaired"},
      {"a repair in progress", 3,
       [](ClusterFacts& facts) {
         silence(facts, 1);
         facts.members[1].silent.front().metrics = Metrics("lockstep_repair_in_progress 1\n");
       },
       "repairing"},
      {"few descriptors", 3, [](ClusterFacts& facts) { set_metrics(facts, 1, "process_open_fds 60\nprocess_max_fds 256\n"); },
       "few-descriptors"},
      {"nearly all descriptors", 3, [](ClusterFacts& facts) { set_metrics(facts, 1, "process_open_fds 60000\nprocess_max_fds 65536\n"); },
       "few-descriptors"},
      {"a certificate expires next week", 3,
       [](ClusterFacts& facts) { answer_of(facts, 1).certificates = {{"server", kTestNow - 300 * 86400, kTestNow + 7 * 86400}}; },
       "certificate-ends"},
      {"a one-day certificate has most of its lifetime left", 3,
       [](ClusterFacts& facts) { answer_of(facts, 1).certificates = {{"server", kTestNow - 3600, kTestNow + 20 * 3600}}; }, ""},
      {"the operator's certificate has expired", 3, [](ClusterFacts& facts) { facts.own_certificates = {{"me", 0, kTestNow - 1}}; },
       "certificate-ended"},
      {"a member is refused for its certificate", 3,
       [](ClusterFacts& facts) {
         silence(facts, 1, "tls: failed to verify certificate: x509: certificate has expired or is not yet valid");
       },
       "certificate-ended member-silent"},
      {"an unfinished upgrade", 3, [](ClusterFacts& facts) { answer_of(facts, 2).status.version = "3.6.4"; }, "versions-differ"},
      {"a downgrade", 3, [](ClusterFacts& facts) { answer_of(facts, 0).status.downgrade = "3.6.0"; }, "downgrade"},
      {"clocks", 3, [](ClusterFacts& facts) { answer_of(facts, 2).clock_offset = -30; }, "clocks-differ"},
      {"an earlier feature level", 3, [](ClusterFacts& facts) { set_metrics(facts, 0, "lockstep_feature_level 1\n"); }, "earlier-level"},
      {"an upgrade waits", 3, [](ClusterFacts& facts) { set_metrics(facts, 0, "lockstep_upgrade_unfinalized 1\n"); }, "unfinalized"},
      {"it waits below the floor", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 0, "lockstep_upgrade_unfinalized 1\nlockstep_feature_level_needed 22\n"); },
       "not-serving"},
      {"slow syncs", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 1, histogram("etcd_disk_wal_fsync_duration_seconds", 900, 1000, "0.128")); },
       "slow-disk"},
      {"few of them are slow", 3,
       [](ClusterFacts& facts) { set_metrics(facts, 1, histogram("etcd_disk_wal_fsync_duration_seconds", 995, 1000, "0.128")); }, ""},
      {"slow round trips between members", 3,
       [](ClusterFacts& facts) {
         set_metrics(facts, 1, histogram("etcd_network_peer_round_trip_time_seconds", 1, 20, "0.1024", "To=\"3\""));
       },
       "slow-links"},
      {"the same, with a matching heartbeat interval", 3,
       [](ClusterFacts& facts) {
         set_metrics(facts, 1, histogram("etcd_network_peer_round_trip_time_seconds", 1, 20, "0.1024", "To=\"3\""));
         answer_of(facts, 1).command_line = {"etcd", "--heartbeat-interval", "300"};
       },
       ""},
      {"leaders come and go", 3,
       [](ClusterFacts& facts) {
         set_metrics(facts, 0,
                     "etcd_server_leader_changes_seen_total 9\nprocess_start_time_seconds " + std::to_string(kTestNow - 7200) + "\n");
       },
       "leader-changes"},
      {"clients have all memory", 3,
       [](ClusterFacts& facts) {
         set_metrics(facts, 0,
                     "lockstep_client_memory_bytes{purpose=\"answers\"} 50\nlockstep_client_memory_bytes{purpose=\"streams\"} 40\n"
                     "lockstep_client_memory_max_bytes 100\n");
       },
       "little-memory"},
      {"a member advertises a URL where another one responds", 3,
       [](ClusterFacts& facts) { facts.members[1].foreign = {answer_of(facts, 0)}; }, "wrong-address"},
      {"a member advertises a URL that does not respond", 3,
       [](ClusterFacts& facts) {
         const ProbeResult one = answer_of(facts, 1);
         silence(facts, 1);
         facts.members[1].answer = one;
       },
       "out-of-reach"},
      {"endpoints of two clusters", 3, [](ClusterFacts& facts) { facts.answers[2].status.cluster = 78; }, "two-clusters"},
      {"a forced member leads beside those that it has dropped", 3,
       [](ClusterFacts& facts) {
         ProbeResult& forced = facts.answers.emplace_back(facts.answers[2]);
         forced.status.leader = forced.status.member = 99;
       },
       "two-clusters"},
      {"open to the network", 3, [](ClusterFacts& facts) { answer_of(facts, 0).url = "http://10.0.0.1:2379"; }, "open-to-all"},
      {"profiles are open to anyone", 3,
       [](ClusterFacts& facts) {
         for (std::size_t i = 0; i < 3; ++i) answer_of(facts, i).has_auth = true;
         answer_of(facts, 0).url = "https://10.0.0.1:2379";
         answer_of(facts, 0).has_profiles = true;
       },
       "open-pages"},
      {"a wrong password", 3, [](ClusterFacts& facts) { facts.answers[0].login_failure = "cannot log in as ann"; }, "login-refused"},
      {"no endpoint responds", 1,
       [](ClusterFacts& facts) {
         silence(facts, 0);
         facts.members.clear();
       },
       "nobody-answers"},
  };
  for (const Case& one : cases) {
    CAPTURE(one.name);
    ClusterFacts facts = healthy_cluster(one.members);
    one.change(facts);
    CHECK_EQ(causes_of(facts), one.causes);
  }
}

TEST_CASE("the finding for a full store estimates what can be freed, and gives the commands") {
  ClusterFacts facts = healthy_cluster(1);
  StatusFacts& status = answer_of(facts, 0).status;
  status.errors = {"memberID:1 alarm:NOSPACE "};
  status.quota_bytes = 10'000'000;
  status.store_bytes = 10'000'000;
  status.used_bytes = 9'000'000;
  // Never compacted: 900 changes to 90 keys.
  set_metrics(facts, 0, "etcd_debugging_mvcc_keys_total 90\netcd_debugging_mvcc_compact_revision -1\n");
  const Finding finding = judge(facts)[0];
  CHECK_EQ(finding.members, std::vector<std::string>{"m1"});
  CHECK_EQ(finding.seen,
           "10 MB of 10 MB (100 %) used; compaction would free about 8.1 MB, and defragmentation would release 1.0 MB of free pages");
  CHECK_EQ(finding.commands, std::vector<std::string>{"etcdctl --endpoints=http://127.0.0.1:1001 compact 900",
                                                      "etcdctl --endpoints=http://127.0.0.1:1001 defrag",
                                                      "etcdctl --endpoints=http://127.0.0.1:1001 alarm disarm"});
  status.store_bytes = status.used_bytes = 1'000'000;
  CHECK_EQ(judge(facts)[0].commands, std::vector<std::string>{"etcdctl --endpoints=http://127.0.0.1:1001 alarm disarm"});
}

TEST_CASE("the finding for quorum loss names the member to recover from") {
  ClusterFacts facts = healthy_cluster(5);
  for (std::size_t i = 0; i < 3; ++i) silence(facts, i);
  for (std::size_t i = 3; i < 5; ++i) answer_of(facts, i).status.leader = 0;
  answer_of(facts, 4).status.applied = 20'010;
  const Finding finding = judge(facts)[0];
  CHECK_EQ(finding.what, "3 of 5 voters do not respond: the cluster has lost quorum and cannot accept writes");
  CHECK_EQ(finding.members, std::vector<std::string>{"m1", "m2", "m3"});
  CHECK_NE(finding.todo.find("start m5, which has applied the most entries, with --force-new-cluster"), std::string::npos);
}

TEST_CASE("the problems of a service get advice that applies to a service") {
  struct Case {
    std::string_view name;
    std::function<void(ClusterFacts&)> change;
    std::string_view causes;
    std::string_view text;  // in the report
  };
  const auto fill = [](ClusterFacts& facts) { answer_of(facts, 0).status.quota_bytes = 1'100'000; };
  const std::vector<Case> cases = {
      {"nothing", [](ClusterFacts&) {}, "", "healthy: 3 members of jobs.Queue version 1, the leader is m1\n"},
      {"one is dead", [](ClusterFacts& facts) { silence(facts, 2); }, "member-silent", "systemctl start queued\n"},
      {"one is hung", [](ClusterFacts& facts) { silence(facts, 2, "timed out", true); }, "member-silent", "ps -C queued "},
      {"one lags", [](ClusterFacts& facts) { answer_of(facts, 2).status.applied = 1; }, "lagging",
       "lockstep status --endpoints=http://127.0.0.1:1001,http://127.0.0.1:1002,http://127.0.0.1:1003\n"},
      {"one is a learner", [](ClusterFacts& facts) { facts.members[2].listed.is_learner = true; }, "learner-waits two-voters",
       "lockstep member promote 3 --endpoints="},
      {"the program is unknown",
       [](ClusterFacts& facts) {
         for (std::size_t i = 0; i < 2; ++i) answer_of(facts, i).command_line.clear();
         silence(facts, 2);
       },
       "member-silent", "systemctl start PROGRAM\n"},
      {"no leader",
       [](ClusterFacts& facts) {
         for (std::size_t i = 0; i < 3; ++i) answer_of(facts, i).status.leader = 0;
       },
       "no-leader", "journalctl -u queued"},
      {"one is corrupt", [](ClusterFacts& facts) { answer_of(facts, 0).status.errors = {"memberID:2 alarm:CORRUPT"}; }, "corrupt",
       "Remove the member"},
      {"an alarm holds the feature level",
       [](ClusterFacts& facts) {
         answer_of(facts, 0).status.errors = {"alarm:CORRUPT"};
         set_metrics(facts, 0, "lockstep_feature_level 22\n");
       },
       "corrupt earlier-level", "cannot rise while a CORRUPT alarm is active"},
      {"all differ", [](ClusterFacts& facts) { answer_of(facts, 0).status.errors = {"alarm:CORRUPT"}; }, "corrupt",
       "Decide which member to trust"},
      {"one has repaired a divergence",
       [](ClusterFacts& facts) {
         set_metrics(facts, 1,
                     "lockstep_repairs_total{cause=\"store\"} 0\nlockstep_repairs_total{cause=\"divergence\"} 1\n"
                     "lockstep_repair_last_timestamp_seconds " +
                         std::to_string(facts.now) + "\n");
       },
       "repaired", "old copies of their disks"},
      {"the quota is nearly reached", fill, "quota-nearly-full", "1.0 MB of 1.1 MB (91 %) used\n"},
      {"the quota is reached",
       [&fill](ClusterFacts& facts) {
         fill(facts);
         answer_of(facts, 0).status.errors = {"memberID:1 alarm:NOSPACE"};
       },
       "no-space", "Delete data through the service's own methods"},
      {"an alarm without a quota", [](ClusterFacts& facts) { answer_of(facts, 0).status.errors = {"memberID:1 alarm:NOSPACE"}; },
       "no-space", "no quota is set"},
      {"a full disk", [](ClusterFacts& facts) { set_metrics(facts, 0, "lockstep_disk_free_bytes 1000\n"); }, "disk-full",
       "rejects writes that add data"},
      {"a rolling upgrade", [](ClusterFacts& facts) { answer_of(facts, 1).service->version = "2"; }, "versions-differ",
       "version 1: m1, m3; version 2: m2"},
      {"a fix on some members",
       [](ClusterFacts& facts) {
         set_metrics(facts, 0, "lockstep_service_info{build=\"0a\"} 1\n");
         for (const std::size_t other : {1U, 2U}) set_metrics(facts, other, "lockstep_service_info{build=\"0b\"} 1\n");
       },
       "builds-differ", "0a: m1; 0b: m2, m3"},
      {"the metrics of one are unreadable", [](ClusterFacts& facts) { facts.answers[0].service = answer_of(facts, 0).service.emplace(); },
       "", "3 members of jobs.Queue"},
      {"another service",
       [](ClusterFacts& facts) {
         facts.answers[2].service->name = "kv.Store";
         facts.answers[2].status.cluster = 78;
       },
       "two-services", "kv.Store at http://127.0.0.1:1003"},
      {"etcd", [](ClusterFacts& facts) { facts.answers[2].service.reset(); }, "two-services", "etcd at http://127.0.0.1:1003"},
      {"a certificate expires",
       [](ClusterFacts& facts) {
         io::real::tls::Validity& validity = answer_of(facts, 0).certificates.emplace_back();
         validity.begins = kTestNow - 1'000'000;
         validity.ends = kTestNow + 7200;
       },
       "certificate-ends", "expires in 2 hours"},
      {"no client certificates", [](ClusterFacts& facts) { answer_of(facts, 0).url = "http://10.0.0.1:2379"; }, "open-to-all",
       "can call the service"},
  };
  for (const Case& one : cases) {
    CAPTURE(one.name);
    ClusterFacts facts = healthy_cluster(3);
    make_service(facts);
    one.change(facts);
    CHECK_EQ(causes_of(facts), one.causes);
    const std::string report = text_of(facts, judge(facts), false);
    CAPTURE(report);
    CHECK_NE(report.find(one.text), std::string::npos);
    for (const std::string_view word :
         {"lockstepd", "etcdctl", "ompact", "defrag", "hashkv", "keys", "lease", "auth enable", "puts", "Check its disk"}) {
      CAPTURE(word);
      CHECK_EQ(report.find(word), std::string::npos);
    }
    CHECK_EQ(Json::parse(json_text(facts, judge(facts)))["service"], "jobs.Queue");
  }
}

TEST_CASE("no program is named while no member responds") {
  for (const bool is_mute : {false, true}) {
    ClusterFacts facts = healthy_cluster(1);
    silence(facts, 0, "timed out", is_mute);
    facts.members.clear();
    CHECK_EQ(judge(facts)[0].commands[0], is_mute ? "ps -C PROGRAM -o pid,stat,wchan" : "systemctl start PROGRAM");
  }
}

TEST_CASE("a service is recognised by its metrics") {
  const std::optional<ServiceFacts> service = service_in(Metrics("lockstep_service_info{service=\"jobs.Queue\",version=\"12\"} 1\n"));
  REQUIRE(service);
  CHECK_EQ(service->name, "jobs.Queue");
  CHECK_EQ(service->version, "12");
  CHECK_FALSE(service_in(Metrics("lockstep_feature_level 3\n")));
}

TEST_CASE("text from a server is quoted as one shell word") {
  CHECK_EQ(runs::shell_word("http://127.0.0.1:2379"), "http://127.0.0.1:2379");
  CHECK_EQ(runs::shell_word("a b"), "'a b'");
  CHECK_EQ(runs::shell_word("x'; rm -rf ~ #"), "'x'\\''; rm -rf ~ #'");
  CHECK_EQ(runs::shell_word(""), "''");
}

TEST_CASE("each kind of unfinished work gives one finding") {
  struct Case {
    std::string kind;
    std::string_view cause;
    std::string_view last_command;  // empty: the finding is only advice
  };
  const Case cases[] = {
      {"founding", "not-serving", "lockstep crashes list "},
      {"held", "work-held", "lockstep snapshot release "},
      {"filling", "work-in-progress", ""},
      {"index", "work-stuck", "lockstep crashes enable '$x.fill' "},
      {"hook", "work-stuck", "lockstep crashes list "},
      {"failed", "work-failed", "lockstep crashes retry-work --all "},
      {"lost", "work-failed", "lockstep crashes discard-work --lost --accept-data-loss "},
      {"timers", "work-stuck", "lockstep crashes list "},
      {"retrying", "work-in-progress", ""},
      {"outbox", "outbox-stuck", "lockstep crashes list "},
      {"of-a-later-release", "work-stuck", "lockstep crashes list "},
  };
  for (const Case& c : cases) {
    CAPTURE(c.kind);
    ClusterFacts facts = healthy_cluster(3);
    make_service(facts);
    for (std::size_t i = 0; i < 3; ++i) set_metrics(facts, i, "lockstep_service_unfinished_work{kind=\"" + c.kind + "\",name=\"x\"} 2\n");
    REQUIRE_EQ(causes_of(facts), c.cause);
    const Finding finding = judge(facts)[0];
    CHECK_EQ(severity_of(finding.cause) == Severity::advice, c.last_command.empty());
    if (!c.last_command.empty()) CHECK(finding.commands.back().starts_with(c.last_command));
  }
}

TEST_CASE("what one member finds about its build is reported, whichever member that is") {
  const std::pair<std::string, std::string_view> cases[] = {{"upgrade", "work-in-progress"},    {"drop", "work-stuck"},
                                                            {"migrating", "work-in-progress"},  {"erasing", "work-in-progress"},
                                                            {"undeclared", "table-undeclared"}, {"wrong-index", "index-wrong"},
                                                            {"unchecked", "check-skipped"}};
  for (std::size_t i = 0; i < std::size(cases); ++i) {
    ClusterFacts facts = healthy_cluster(3);
    set_metrics(facts, i % 3, "lockstep_service_unfinished_work{kind=\"" + cases[i].first + "\",name=\"x\"} 2\n");
    CHECK_EQ(causes_of(facts), cases[i].second);
  }
}

TEST_CASE("idempotency keys are reported from 80 % of their limit on") {
  const auto causes_with = [](const std::string& count) {
    ClusterFacts facts = healthy_cluster(3);
    for (std::size_t i = 0; i < 3; ++i)
      set_metrics(facts, i, "lockstep_service_idempotency_keys_max 10\nlockstep_service_idempotency_keys " + count + "\n");
    return causes_of(facts);
  };
  CHECK_EQ(causes_with("8"), "");
  CHECK_EQ(causes_with("9"), "keys-nearly-full");
  CHECK_EQ(causes_with("10"), "keys-full");
}

TEST_CASE("the leader's outbox is reported with its error, even if a follower has applied more") {
  ClusterFacts facts = healthy_cluster(3);
  set_metrics(facts, 0, "lockstep_service_unfinished_work{kind=\"outbox\",name=\"charges\"} 2\n");
  answer_of(facts, 0).work_reasons[{"outbox", "charges"}] = "HTTP status 400";
  ++answer_of(facts, 1).status.applied;
  REQUIRE_EQ(causes_of(facts), "outbox-stuck");
  CHECK_EQ(judge(facts)[0].seen, "the last error: HTTP status 400");
}

}  // namespace lockstep
