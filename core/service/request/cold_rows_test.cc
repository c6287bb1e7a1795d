// Handlers that meet rows which are not in memory (state/row_fetch.h).
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/base/mark.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

constexpr std::uint32_t kColdRowCount = 200;

// Its write `Purge` counts its calls in a row, and is careless with exceptions.
class Careless final : public Features {
 public:
  explicit Careless(bool may_throw) {
    if (may_throw) reads_may_throw();
    std::erase_if(lockstep::detail::definition_of(*this).methods, [](const Method& one) { return one.name == "Purge"; });
    method("Purge", &Careless::count_call);
  }

 private:
  Row count_call(lockstep::Write& /*at*/, const Row& request) {
    const auto put_last = [&](Careless* self) { self->rows.put("k0", row("k0", "written by a destructor")); };
    const std::unique_ptr<Careless, decltype(put_last)> guard(this, put_last);
    calls_.set(calls_.get() + 1);
    Row response = row("", "caught");
    const auto read = [&]() -> lockstep::detail::Outcome {
      response = row("", rows.get(request.key()).value().value().substr(0, 1) + " in call " + std::to_string(calls_.get()));
      return {};
    };
    bool lacked_memory = false;
    static_cast<void>(lockstep::detail::catch_exceptions(read, &lacked_memory));
    return response;
  }

  lockstep::Value<std::uint64_t> calls_{this, "calls"};
};

// After a restart, each read of its disk takes 5 ms or more.
class ColdCluster : public FeaturesCluster {
 public:
  explicit ColdCluster(bool may_throw = true) : FeaturesCluster(1, [may_throw] { return std::make_unique<Careless>(may_throw); }) {
    start();
    Row load = counted("k", kColdRowCount, "owner");
    load.set_value(std::string(1500, 'v'));
    REQUIRE_EQ(run(0, "Load", load), "");
    sim.run_for(10s);
    // The start reads all rows to check the index.
    members[0]->options.tuning.store_page_cache_bytes = 16U << 10U;
    members[0]->options.tuning.store_scan_cache_bytes = 4000;
    restart(0, members[0]->make_service);
    members[0]->machine.disk_faults().read = {1us, 5ms, 1'000'000, 6ms};
  }

  std::uint64_t abandoned_count() { return members[0]->machine.observation().marks[base::Mark::service_run_abandoned]; }
};

TEST_CASE("an abandoned write leaves no change and no entry, although it catches the exception") {
  ColdCluster cluster;
  const std::uint64_t index = cluster.status(0).raftindex();
  CHECK_EQ(cluster.run(0, "Purge", row("k150")), "v in call 1");
  CHECK_GT(cluster.abandoned_count(), 0);
  CHECK_EQ(cluster.run(0, "Purge", row("k50")), "v in call 2");
  CHECK_EQ(cluster.status(0).raftindex(), index + 2);
  CHECK_EQ(cluster.get(0, "k0"), "written by a destructor");
  CHECK_FALSE(cluster[0].has_logged("failed"));
}

TEST_CASE("reads, streams and trials get their cold rows") {
  ColdCluster cluster;
  const auto check_abandons = [&](const std::string& method, const Row& request, std::size_t message_count) {
    CAPTURE(method);
    const std::uint64_t before = cluster.abandoned_count();
    const auto call = cluster.open(0, method, request);
    cluster.wait_until([&] { return call->values.size() == message_count; });
    CHECK_EQ(call->values.back(), std::string(1500, 'v'));
    CHECK_GT(cluster.abandoned_count(), before);
  };
  check_abandons("Get", row("k20"), 1);
  check_abandons("Watch", row("k60"), 1);
  check_abandons("Take", row("k100"), 1);
  check_abandons("Owned", row("", "", "owner140"), 1);
}

TEST_CASE("a cold scan runs only a few times") {
  ColdCluster cluster;
  const auto list = cluster.open(0, "List", row("k"));
  cluster.wait_until([&] { return !list->rows.empty(); });
  CHECK_EQ(list->rows.front().count(), kColdRowCount);
  CHECK_GT(cluster.abandoned_count(), 0);
  CHECK_LE(cluster.abandoned_count(), 8);
}

TEST_CASE("a service without reads_may_throw() waits for the disk") {
  ColdCluster cluster(false);
  CHECK_EQ(cluster.run(0, "Purge", row("k150")), "v in call 1");
  CHECK_EQ(cluster.abandoned_count(), 0);
}

}  // namespace
}  // namespace service::testing
