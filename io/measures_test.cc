// The counters and histograms of a member.
#include "io/measure_list.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>

namespace io {

using namespace std::chrono_literals;

TEST_CASE("a duration is counted below the first bound that it does not exceed") {
  struct Case {
    base::Duration duration;
    std::size_t at;
  };
  const Case cases[] = {{-1ns, 0},      {0ns, 0}, {1ms, 0}, {1ms + 1ns, 1}, {2ms, 1},
                        {2ms + 1ns, 2}, {4ms, 2}, {8ms, 3}, {8ms + 1ns, 4}, {1h, 4}};
  for (const Case& c : cases) {
    CAPTURE(c.duration.count());
    Histogram times(Histogram::Bounds{1ms, 4});
    times.add(c.duration);
    CHECK_EQ(times.between(c.at), 1);
    CHECK_EQ(times.count(), 1);
    CHECK_EQ(times.sum().count(), c.duration.count());
  }
  CHECK_EQ(Histogram(Histogram::Bounds{1ms, 4}).bound(3).count(), (8ms).count() * 1'000'000);
}

TEST_CASE("labels that clients choose cannot fill memory") {
  LabelCounts tally;
  for (int i = 0; i < 1000; ++i) {
    tally.add({"unary", std::to_string(i)});
    tally.add({"unary", "0"});
  }
  tally.add({"stream", std::string(1 << 20, 'x')});
  CHECK_EQ(tally.counts().size(), LabelCounts::kKeysMax + 2);
  CHECK_EQ(tally.counts().at({"unary", "0", ""}), 1001);
  CHECK_EQ(tally.counts().at({"unary", "other", ""}), 1000 - LabelCounts::kKeysMax);
  CHECK_EQ(tally.counts().at({"stream", "other", ""}), 1);
  tally.set({"unary", "0"}, 5);
  CHECK_EQ(tally.counts().at({"unary", "0", ""}), 5);
}

TEST_CASE("ending a transfer that never began has no effect") {
  Transfers transfers;
  transfers.end(true, base::Instant(1s));
  CHECK_FALSE(transfers.has_begun());
  transfers.begin(base::Instant(1s));
  CHECK(transfers.is_under_way());
  transfers.end(false, base::Instant(2s));
  transfers.begin(base::Instant(2s));
  transfers.end(true, base::Instant(5s));
  transfers.end(true, base::Instant(9s));
  CHECK_EQ(transfers.failure_count(), 1);
  CHECK_EQ(transfers.complete_count(), 1);
  CHECK_EQ(transfers.took().sum().count(), base::Duration(3s).count());
}

TEST_CASE("each kind of request has times of its own") {
  Measures measures;
  measures.add(TimedByKind::request, 1, true, 1ms);
  measures.add(TimedByKind::request, 1, false, 1ms);
  measures.add(TimedByKind::request, 1, true, 3ms);
  measures.add(TimedByKind::apply, 1, true, 1ms);
  REQUIRE_EQ(measures.of(TimedByKind::request).size(), 2);
  CHECK_EQ(measures.of(TimedByKind::request).at({1, true}).count(), 2);
  CHECK_EQ(measures.of(TimedByKind::apply).at({1, true}).bound(0).count(), 100'000);
  measures.set_slow_apply(10ms);
  measures.note_apply(10ms);
  CHECK_EQ(measures.of(Count::slow_applies), 0);
  measures.note_apply(11ms);
  CHECK_EQ(measures.of(Count::slow_applies), 1);
}

TEST_CASE("an application's measures are separate from the framework's, and keep their buckets") {
  Measures measures;
  constexpr OwnTimed kTimed{0, {5ms, 3}};
  CHECK_EQ(measures.of(kTimed).bound_count(), 3);
  measures.add(kTimed, 7ms);
  measures.add(OwnCount{0}, 2);
  measures.come(OwnGauge{0});
  CHECK_EQ(measures.of(kTimed).between(1), 1);
  CHECK_EQ(measures.of(OwnCount{0}), 2);
  CHECK_EQ(measures.of(OwnGauge{0}), 1);
  CHECK_EQ(measures.of(Count::log_bytes), 0);
  CHECK_EQ(measures.of(Timed::log_write).count(), 0);
}

}  // namespace io
