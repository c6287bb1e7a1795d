#include "core/node/tracing/slowest_requests.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

namespace node {

using namespace std::chrono_literals;

namespace {

void offer(SlowestRequests& requests, base::Instant ended, base::Duration took, const std::string& content = {}) {
  if (requests.wants(ended, took)) requests.add({ended, took, "Put", content, {}, {}, 0});
}

std::vector<base::Duration> durations(SlowestRequests& requests, base::Instant now) {
  std::vector<base::Duration> found;
  for (const SlowRequest* const one : requests.all(now)) found.push_back(one->took);
  return found;
}

}  // namespace

TEST_CASE("the ten slowest of ten minutes stay") {
  SlowestRequests requests;
  for (int at = 0; at < 500; ++at) offer(requests, base::Instant(1s * at), 1ms * (at * 7 % 500));
  CHECK(durations(requests, base::Instant(9min)) ==
        std::vector<base::Duration>{499ms, 498ms, 497ms, 496ms, 495ms, 494ms, 493ms, 492ms, 491ms, 490ms});
  CHECK(requests.bound(base::Instant(9min)) == 490ms);
}

TEST_CASE("requests are dropped after an hour, and each ten minutes has its own list") {
  SlowestRequests requests;
  for (int at = 1; at <= 10; ++at) offer(requests, base::Instant(1s * at), 100ms * at);
  CHECK(requests.bound(base::Instant(10min)) == 100ms);
  CHECK(requests.bound(base::Instant(11min)) == SlowestRequests::kLeast);
  offer(requests, base::Instant(11min), 2ms);
  CHECK_EQ(durations(requests, base::Instant(59min)).size(), 11);
  CHECK(durations(requests, base::Instant(62min)) == std::vector<base::Duration>{2ms});
  CHECK(durations(requests, base::Instant(3h)).empty());
}

TEST_CASE("one request represents all that ended in the same second") {
  SlowestRequests requests;
  for (const base::Duration took : {5ms, 9ms, 7ms, 12ms, 12ms}) offer(requests, base::Instant(1500ms), took);
  offer(requests, base::Instant(2s), 2ms);
  const std::vector<const SlowRequest*> all = requests.all(base::Instant(2s));
  REQUIRE_EQ(all.size(), 2);
  CHECK(all[0]->took == 12ms);
  CHECK_EQ(all[0]->others, 4);
  CHECK_EQ(all[1]->others, 0);
}

TEST_CASE("what took a millisecond is not slow, and long texts are cut") {
  SlowestRequests requests;
  offer(requests, base::Instant(1s), 1ms);
  offer(requests, base::Instant(1s), 2ms, std::string(10'000, 'x'));
  const std::vector<const SlowRequest*> all = requests.all(base::Instant(1s));
  REQUIRE_EQ(all.size(), 1);
  CHECK(all.front()->content.size() < 310);
}

}  // namespace node
