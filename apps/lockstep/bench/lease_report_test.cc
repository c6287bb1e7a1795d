#include "apps/lockstep/bench/lease_report.h"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>
#include <ostream>

using namespace lockstep;

namespace {

LeaseResult lease_result(double renewal_cpu_seconds) {
  LeaseResult out;
  for (int i = 0; i < 100; ++i) out.granted.taken.add(std::chrono::microseconds(10));
  for (int i = 1; i <= 1000; ++i) out.renewed.taken.add(std::chrono::microseconds(i));
  out.granted.seconds = 2;
  out.granted.server_cpu_seconds = 0.001;
  out.renewed.seconds = 4;
  out.renewed.server_cpu_seconds = renewal_cpu_seconds;
  return out;
}

}  // namespace

TEST_CASE("what granting costs is not what renewing costs") {
  const LeaseFigures figures = figures_of(lease_result(0.002));
  CHECK_EQ(figures.grants_per_second, doctest::Approx(50));
  CHECK_EQ(figures.grant_cpu, doctest::Approx(10));
  CHECK_EQ(figures.renewals_per_second, doctest::Approx(250));
  CHECK_EQ(figures.renewal_cpu, doctest::Approx(2));
  CHECK_EQ(figures.renewal_p50, doctest::Approx(500).epsilon(0.02));
  CHECK_EQ(figures.renewal_p99, doctest::Approx(990).epsilon(0.02));
  CHECK(line_of("a", figures).find("expired") == std::string::npos);
}

TEST_CASE("leases that ran out are told in seconds, and their errors by name") {
  LeaseResult result = lease_result(0.002);
  result.first_gone_seconds = 58.5;
  result.last_gone_seconds = 160;
  result.overdue.add(std::chrono::seconds(1));
  result.overdue.add(std::chrono::milliseconds(99500));
  result.errors["a lease expired before the end of its TTL"] = 3;
  LeaseReport report;
  report.name = "a";
  report.add(result);
  CHECK_EQ(report.error_count(), 3);
  CHECK(line_of(report.name, report.runs.front()).find("first after 58.5, last after 160.0 s; overdue p50 1.0  max 99.5 s") != std::string::npos);
  CHECK(text_of(std::vector<LeaseReport>{report}).find("a: 3 errors: a lease expired before") != std::string::npos);
}

TEST_CASE("pairs of lease loads are compared pair by pair") {
  std::vector<LeaseReport> targets(2);
  for (const double cpu : {0.001, 0.004, 0.003}) targets[0].add(lease_result(cpu));
  for (const double cpu : {0.002, 0.002, 0.003}) targets[1].add(lease_result(cpu));
  CHECK(text_of(targets).find("CPU/renewal 1.00") != std::string::npos);
  const auto json = nlohmann::json::parse(json_of({}, targets), nullptr, false);
  REQUIRE(json.is_object());
  CHECK_EQ(json["median_of_ratios"]["server_cpu_us_per_renewal"].get<double>(), doctest::Approx(1));
  CHECK_EQ(json["targets"][0]["runs"].size(), 3);
}
