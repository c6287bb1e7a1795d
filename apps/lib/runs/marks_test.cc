#include "apps/lib/runs/marks.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "apps/lib/runs/etcd_probes.h"
#include "apps/lib/runs/isolated_run.h"

namespace runs {

namespace {

sim::Plan plan_of(std::uint32_t members, std::uint32_t spares) {
  sim::Plan plan;
  plan.members = members;
  plan.spares = spares;
  return plan;
}

bool has(const std::vector<base::Mark>& marks, base::Mark mark) { return std::find(marks.begin(), marks.end(), mark) != marks.end(); }

}  // namespace

TEST_CASE("what no run of a batch has reached is named, as far as a run of it could") {
  MarkTotals totals;
  totals.add(plan_of(1, 0), {});
  CHECK(has(totals.never(), base::Mark::store_wal_copied));
  CHECK_FALSE(has(totals.wanted(), base::Mark::transfer_given_up));
  base::MarkCounts reached;
  reached.add(base::Mark::store_wal_copied, 3);
  totals.add(plan_of(3, 0), reached);
  totals.add(plan_of(1, 0), reached);
  CHECK_FALSE(has(totals.never(), base::Mark::store_wal_copied));
  CHECK(has(totals.never(), base::Mark::transfer_given_up));
  CHECK_FALSE(has(totals.wanted(), base::Mark::removed_was_told));
  CHECK_EQ(totals.times(base::Mark::store_wal_copied), 6);
  CHECK_EQ(totals.runs(base::Mark::store_wal_copied), 2);
  totals.add(plan_of(1, 2), {});
  CHECK(has(totals.wanted(), base::Mark::removed_was_told));
  const std::size_t wanted = totals.wanted().size();
  CHECK_EQ(totals.never().size(), wanted - 1);
  const std::string text = totals.to_text();
  CHECK_EQ(text.rfind("coverage probes: 1 of " + std::to_string(wanted) + " reached\nprobes never reached: ", 0), 0);
  CHECK_EQ(text.find("in one run only"), std::string::npos);
  const std::size_t unlucky = text.find("\nrare probes not reached");
  REQUIRE_NE(unlucky, std::string::npos);
  CHECK_GT(text.find("transferee_left_group"), unlucky);
  CHECK_LT(text.find("transfer_given_up"), unlucky);
}

TEST_CASE("a probe of one scenario is wanted only after a run of that scenario, and a service's only by its simulator") {
  MarkTotals server;
  MarkTotals service(false);
  const auto add = [&](const sim::Plan& plan) {
    server.add(plan, {});
    service.add(plan, {});
  };
  sim::Plan plan = plan_of(3, 1);
  add(plan);
  for (const base::Mark mark : {base::Mark::repair_fence_overtaken, base::Mark::restart_permission_expired,
                                base::Mark::standby_fence_outdated, base::Mark::import_response_outdated}) {
    CHECK_FALSE(has(server.wanted(), mark));
  }
  plan.sizes[std::string(sim::kSelfRepairSize)] = 1;
  for (const char* const scenario : {"renewal", "standby", "import"}) {
    plan.scenario = scenario;
    add(plan);
  }
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    CHECK_EQ(has(server.wanted(), mark), base::needs(mark) != base::MarkNeeds::service);
    CHECK_EQ(has(service.wanted(), mark), !is_etcd_probe(mark));
  }
}

TEST_CASE("marks travel with a run's report from one process to the other") {
  RunReport report;
  report.outcome.marks.add(base::Mark::conflict_truncated, 2);
  report.outcome.marks.add(base::Mark::log_tail_torn);
  const RunReport read = from_json_line(to_json_line(report));
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    CHECK_EQ(read.outcome.marks[mark], report.outcome.marks[mark]);
  }
}

TEST_CASE("a run's report names the exemptions that applied") {
  RunReport report;
  report.outcome.exemptions = {"archive_gap", "too_much_damage"};
  CHECK(from_json_line(to_json_line(report)).outcome.exemptions == report.outcome.exemptions);
}

}  // namespace runs
