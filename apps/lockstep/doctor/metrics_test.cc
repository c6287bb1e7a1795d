#include "apps/lockstep/doctor/metrics.h"

#include <doctest/doctest.h>

namespace lockstep {

TEST_CASE("metrics are parsed, and malformed lines are ignored") {
  const Metrics metrics(
      "# HELP a Text.\n# TYPE a gauge\na 1.5e+06\nb{x=\"1\",y=\"say \\\"so\\\", {not}\"} 2 1700000000\nb{x=\"2\"} 3\n\nc\nd{x=\"1} 4\n"
      "e{x=\"1\"}5\nf NaN\ng +Inf\nh 7");
  CHECK_EQ(metrics.value("a"), 1.5e6);
  REQUIRE_EQ(metrics.all("b").size(), 2);
  CHECK_EQ(metrics.all("b")[0].label("y"), "say \"so\", {not}");
  CHECK_EQ(metrics.all("b")[0].label("z"), "");
  CHECK_EQ(metrics.sum("b"), 5);
  for (const char* const nothing : {"c", "d", "e", "f"}) CHECK_FALSE(metrics.value(nothing).has_value());
  CHECK_GT(*metrics.value("g"), 1e300);
  CHECK_EQ(metrics.value("h"), 7);
  CHECK(Metrics("").is_empty());
}

TEST_CASE("a histogram counts the observations above a bucket boundary") {
  const Metrics metrics(
      "t_bucket{To=\"1\",le=\"0.064\"} 90\nt_bucket{To=\"1\",le=\"0.128\"} 97\nt_bucket{To=\"1\",le=\"+Inf\"} 100\n"
      "t_bucket{To=\"2\",le=\"0.064\"} 0\nt_bucket{To=\"2\",le=\"0.128\"} 0\nt_bucket{To=\"2\",le=\"+Inf\"} 10\n");
  const Metrics::Slow one = metrics.slower_than(0.1, "t", "To", "1");
  CHECK_EQ(one.count, 100);
  CHECK_EQ(one.slower, 3);
  CHECK_EQ(one.seconds, 0.128);
  CHECK_EQ(metrics.slower_than(0.1, "t", "To", "2").share(), 1);
  CHECK_EQ(metrics.slower_than(0.1, "t").slower, 13);
  CHECK_EQ(metrics.slower_than(0.1, "none").share(), 0);
}

}  // namespace lockstep
