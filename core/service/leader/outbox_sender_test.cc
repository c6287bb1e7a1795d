// The delivery of outbox requests.
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

// It records every attempt, and fails while it is down.
struct OutsideSystem {
  explicit OutsideSystem(std::size_t size, lockstep::OutboxOptions options = {})
      : cluster(size, [this, options] { return std::make_unique<Features>(2, std::bind_front(&OutsideSystem::deliver, this), options); }) {}

  lockstep::Result<std::string> deliver(const Row& request, const lockstep::Delivery& delivery) {
    keys.push_back(delivery.key);
    times.push_back(cluster.sim.now().since_start());
    if (request.value() == "throw" && delivery.attempt == 1) static_cast<void>(std::stoi("x"));
    if (request.value() == "huge") return std::string(2U << 20U, 'x');
    if (is_down || request.value() == "rejected") return lockstep::Error{lockstep::Code::unavailable, "it is down"};
    return request.value() == "large" ? std::string(20'000, 'x') : std::string("done");
  }
  // Returns the request's key.
  std::string send(std::size_t member, const Row& request) {
    const auto call = cluster.open(member, "Send", request);
    REQUIRE_EQ(cluster.outcome(*call), "");
    return call->rows.front().key();
  }

  bool is_down = false;
  Texts keys;
  std::vector<base::Duration> times;
  FeaturesCluster cluster;
};

TEST_CASE("the leader delivers a request once if nothing fails") {
  OutsideSystem outside(3);
  outside.cluster.start();
  const std::string first = outside.send(0, row("a"));
  const std::string second = outside.send(1, row("a"));
  outside.cluster.sim.run_for(10s);
  CHECK_EQ(outside.keys, Texts{first, second});
  CHECK_NE(first, second);
  CHECK_EQ(outside.cluster.get(2, "a"), "donedone");
}

TEST_CASE("a request keeps its key across attempts and leaders, with growing pauses") {
  OutsideSystem outside(3);
  FeaturesCluster& cluster = outside.cluster;
  cluster.start();
  outside.is_down = true;
  const std::size_t leader = cluster.leader();
  const std::string key = outside.send(leader, row("a"));
  cluster.sim.run_for(120s);
  CHECK(cluster[leader].has_logged("it is down"));
  CHECK_LE(outside.times[1] - outside.times[0], 110ms);
  CHECK_GE(outside.times.back() - outside.times[outside.times.size() - 2], 22s);
  CHECK_LE(outside.times.back() - outside.times[outside.times.size() - 2], 31s);
  cluster[leader].crash();
  outside.is_down = false;
  cluster.sim.run_for(10s);
  CHECK_EQ(std::set(outside.keys.begin(), outside.keys.end()), std::set{key});
  CHECK_EQ(cluster.get((leader + 1) % 3, "a"), "done");
}

TEST_CASE("a system that is down gets retries at a limited rate") {
  OutsideSystem outside(1, {.in_flight_max = 2});
  outside.cluster.start();
  outside.is_down = true;
  for (int i = 0; i < 100; ++i) outside.send(0, row("a"));
  outside.cluster.sim.run_for(1s);  // each has one first attempt
  outside.keys.clear();
  outside.cluster.sim.run_for(2s);
  CHECK_LE(outside.keys.size(), 42);
  outside.is_down = false;
  outside.cluster.wait_while(0, "lockstep_service_table_rows{table=\"sends\"}");
  CHECK_EQ(outside.cluster.get(0, "a").size(), 400);
}

TEST_CASE("a late response counts, and a second result of one request does not") {
  // Each simulated call takes two milliseconds, so every attempt times out, and is repeated before its result is committed.
  OutsideSystem outside(3, {.timeout = 1ms, .backoff_min = 1ms, .backoff_max = 1ms});
  outside.cluster.start();
  outside.send(0, row("a"));
  outside.cluster.sim.run_for(5s);
  CHECK_GT(outside.keys.size(), 1);
  CHECK_EQ(outside.cluster.get(0, "a"), "done");
}

TEST_CASE("an exception and an oversized response are failed attempts") {
  OutsideSystem outside(1);
  outside.cluster.start();
  outside.send(0, row("a", "throw"));
  outside.cluster.sim.run_for(11s);
  CHECK(outside.cluster[0].has_logged("the function threw an exception"));
  CHECK_EQ(outside.cluster.get(0, "a"), "done");
  outside.send(0, row("b", "huge"));
  outside.cluster.sim.run_for(1s);
  CHECK(outside.cluster[0].has_logged("the response is larger than --max-request-bytes"));
}

TEST_CASE("a delivery function that uses a table fails with a message") {
  Features* made = nullptr;
  FeaturesCluster cluster(1, [&made] {
    auto service = std::make_unique<Features>(2, [&made](const Row& /*row*/, const lockstep::Delivery& /*delivery*/) {
      return lockstep::Result<std::string>(std::to_string(made->rows.size()));
    });
    made = service.get();
    return service;
  });
  cluster.start();
  cluster.run(0, "Send", row("a"));
  cluster.sim.run_for(1s);
  CHECK(cluster[0].has_logged("only handlers may use the table"));
}

TEST_CASE("a new request does not wait behind many that keep failing") {
  OutsideSystem outside(1, {.in_flight_max = 1});
  outside.cluster.start();
  for (int i = 0; i < 200; ++i) outside.send(0, row("a", "rejected"));
  outside.send(0, row("b"));
  outside.cluster.sim.run_for(1s);
  CHECK_EQ(outside.cluster.get(0, "b"), "done");
}

TEST_CASE("results that would make a full store grow wait until it has space") {
  OutsideSystem outside(1, {.in_flight_max = 2});
  FeaturesCluster& cluster = outside.cluster;
  cluster[0].options.config.quota_backend_bytes = 200'000;
  cluster.start();
  outside.is_down = true;
  for (int i = 0; i < 40; ++i) outside.send(0, row(std::to_string(i), "large"));
  const auto result_count = [&cluster] {
    int count = 0;
    for (int i = 0; i < 40; ++i) count += cluster.get(0, std::to_string(i)).size() == 20'000 ? 1 : 0;
    return count;
  };
  outside.is_down = false;
  cluster.sim.run_for(60s);
  CHECK(cluster[0].has_logged("the NOSPACE alarm is active"));
  CHECK_LE(result_count(), 13);

  cluster[0].options.config.quota_backend_bytes = -1;
  cluster[0].crash();
  cluster.start();
  cluster.sim.run_for(60s);
  CHECK_EQ(result_count(), 40);
}

}  // namespace
}  // namespace service::testing
