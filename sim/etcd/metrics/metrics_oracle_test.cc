// Tests the metrics oracle with valid and impossible metrics.
#include "sim/node/metrics/metrics_oracle.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "core/base/log_entry.h"
#include "sim/etcd/metrics/etcd_families.h"
#include "sim/etcd/metrics/etcd_pages.h"

namespace sim::etcd {

namespace {

constexpr std::string_view kTimes =
    "# HELP a_seconds Times.\n# TYPE a_seconds histogram\na_seconds_bucket{le=\"1\"} 2\na_seconds_bucket{le=\"+Inf\"} 3\na_seconds_sum 9.5\n"
    "a_seconds_count 3\n";

std::string page_of(std::string_view puts, std::string_view committed = "0", std::string_view applied = "0",
                    std::string_view revision = "1") {
  std::string page("# TYPE etcd_debugging_mvcc_compact_revision gauge\netcd_debugging_mvcc_compact_revision -1\n");
  page.append("# TYPE etcd_debugging_mvcc_current_revision gauge\netcd_debugging_mvcc_current_revision ").append(revision).append("\n");
  page.append("# TYPE etcd_mvcc_put_total counter\netcd_mvcc_put_total ").append(puts).append("\n");
  page.append("# TYPE etcd_server_proposals_applied_total gauge\netcd_server_proposals_applied_total ").append(applied).append("\n");
  page.append("# TYPE etcd_server_proposals_committed_total gauge\netcd_server_proposals_committed_total ").append(committed).append("\n");
  page.append("# TYPE etcd_server_snapshot_apply_in_progress_total gauge\netcd_server_snapshot_apply_in_progress_total 0\n");
  return page;
}

struct Judge {
  Findings findings;
  KvOracle log{findings, StaleReads::anything, Writers::workload};
  EtcdPages pages{log};
  MetricsOracle oracle{pages, findings};
  std::string verdict_after(const std::string& page, std::uint64_t life = 1) {
    oracle.on_page(0, life, page, {});
    return findings.verdict().message;
  }
};

}  // namespace

TEST_CASE("valid metrics pass") {
  Judge judge;
  judge.oracle.on_started(0);
  CHECK_EQ(judge.verdict_after(page_of("5") + std::string(kTimes)), "");
  CHECK_EQ(judge.verdict_after(page_of("5") + std::string(kTimes)), "");
  CHECK_EQ(judge.verdict_after(page_of("7") + std::string(kTimes)), "");
  CHECK_EQ(judge.verdict_after(page_of("7") + std::string(kTimes) + "# TYPE b gauge\nb{v=\"3 \\\\ \\\"7\\\"\",w=\"\"} 1\n"), "");
  judge.oracle.on_started(0);  // a new process counts from zero
  CHECK_EQ(judge.verdict_after(page_of("1"), 2), "");
  CHECK_EQ(judge.verdict_after(page_of("7"), 1), "");  // a response from the previous process may arrive late
  CHECK_EQ(judge.oracle.count(), 6);
}

TEST_CASE("revisions must match the log at the applied index") {
  Judge judge;
  judge.log.on_committed({{base::Term(1), base::LogIndex(1)}, base::EntryKind::empty, nullptr});
  judge.oracle.on_committed(base::LogIndex(1));
  CHECK_EQ(judge.verdict_after(page_of("0", "1", "1", "1")), "");
  CHECK_NE(judge.verdict_after(page_of("0", "1", "1", "2")).find("the revision is 2, but the log produces 1 at entry 1"),
           std::string::npos);
}

TEST_CASE("a missing etcd metric family is named") {
  CHECK_EQ(missing_family(""), "etcd_debugging_auth_revision");
  CHECK_EQ(missing_family("# TYPE etcd_debugging_auth_revision_2 gauge\n"), "etcd_debugging_auth_revision");
  CHECK_NE(missing_family("# TYPE etcd_debugging_auth_revision gauge\n"), "etcd_debugging_auth_revision");
}

TEST_CASE("impossible metrics are reported") {
  struct Case {
    std::string_view name;
    std::string first, second;
    std::string_view fault;
  };
  const std::string good = page_of("5") + std::string(kTimes);
  const auto with = [&good](std::string_view old, std::string_view other) {
    std::string page = good;
    return page.replace(page.find(old), old.size(), other);
  };
  const Case cases[] = {
      {"a counter goes back", good, with("put_total 5", "put_total 4"), "etcd_mvcc_put_total decreased"},
      {"a counter vanishes", good, with("etcd_mvcc_put_total 5\n", ""), "etcd_mvcc_put_total has disappeared"},
      {"buckets do not add up", good, with("+Inf\"} 3", "+Inf\"} 1"), "smaller than the one before it"},
      {"a wrong count", good, with("_count 3", "_count 4"), "differs from its last bucket"},
      {"a histogram has no sum", good, with("a_seconds_sum 9.5\n", ""), "lacks its _sum"},
      {"a histogram has no last bucket", good, with("a_seconds_bucket{le=\"+Inf\"} 3\n", ""), "lacks its _bucket"},
      {"a leader reports no leader", good,
       good +
           "# TYPE etcd_server_has_leader gauge\netcd_server_has_leader 0\n# TYPE etcd_server_is_leader gauge\netcd_server_is_leader 1\n",
       "etcd_server_is_leader is more than"},
      {"a family comes twice", good, good + std::string(kTimes), "appears twice"},
      {"a line is no sample", good, good + "b 1\n", "not a sample"},
      {"an unescaped quote in a label", good, good + "# TYPE b gauge\nb{v=\"3\"7\"} 1\n", "labels of a sample cannot be parsed"},
      {"applied before it was committed", good, page_of("5", "0", "1"), "but the commit index is only"},
      {"never committed", good, page_of("5", "1", "0"), "the cluster has only committed"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    Judge judge;
    judge.oracle.on_started(0);
    REQUIRE_EQ(judge.verdict_after(c.first), "");
    const std::string said = judge.verdict_after(c.second);
    CAPTURE(said);
    CHECK_NE(said.find(c.fault), std::string::npos);
  }
}

}  // namespace sim::etcd
