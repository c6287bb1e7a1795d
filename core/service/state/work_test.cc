// Work that waits or fails. The simulator's reference takes a handler that throws for a bug, so only these tests have one.
#include <memory>
#include <string>

#include "core/node/level_list.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/state/earlier/failed_list.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

// Its timers and its hook throw while `is_broken` holds.
class Reminders : public lockstep::Service {
 public:
  explicit Reminders(const bool& is_broken) : Service("features.Rows"), is_broken_(is_broken) {
    method("Erase", &Reminders::cancel);
    method("Load", &Reminders::load);
    method("Get", &Reminders::get);
    on_version(1, &Reminders::begin);
  }

 private:
  void begin(lockstep::Write& at) { on_due(at, "hook"); }
  Row load(lockstep::Write& at, const Row& request) {
    for (std::uint32_t i = 0; i < request.count(); ++i) due_.set(request.key() + std::to_string(i), at.now);
    return {};
  }
  Row cancel(lockstep::Write& /*at*/, const Row& request) {
    due_.cancel(request.key());
    return {};
  }
  void on_due(lockstep::Write& /*at*/, const std::string& key) {
    done_.set(done_.get() + key + " ");
    if (is_broken_) static_cast<void>(std::stoi("x"));
  }
  Row get(const Row& /*request*/) const { return row({}, done_.get()); }

  const bool& is_broken_;
  lockstep::Value<std::string> done_{this, "done"};
  lockstep::Timers<std::string> due_{this, "due", &Reminders::on_due};
};

struct RemindersCluster : FeaturesCluster {
  explicit RemindersCluster(std::size_t size = 1) : FeaturesCluster(size, [this] { return std::make_unique<Reminders>(is_broken); }) {}

  lockstep::ListCrashesResponse list() {
    return *call<lockstep::ListCrashesResponse>(0, "/lockstep.Crashes/List", lockstep::ListCrashesRequest());
  }
  bool decide(const std::string& method, std::uint64_t id, bool allows_other_builds = false) {
    lockstep::FailedWorkRequest request;
    request.set_id(id);
    request.set_allow_other_builds(allows_other_builds);
    return static_cast<bool>(call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/" + method, request));
  }
  void fire(const std::string& prefix, std::uint32_t count) {
    REQUIRE_EQ(run(0, "Load", counted(prefix, count)), "");
    sim.run_for(10s);
  }

  bool is_broken = true;
};

TEST_CASE("work that throws runs again only when the operator retries it, and then once") {
  RemindersCluster cluster;
  cluster.start();
  cluster.fire("t", 2);
  const lockstep::ListCrashesResponse list = cluster.list();
  REQUIRE_EQ(list.failed_size(), 3);
  CHECK_FALSE(cluster.decide("RetryWork", list.failed(1).id()));

  cluster.is_broken = false;
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.get(0, ""), "");
  CHECK(cluster.decide("RetryWork", list.failed(0).id()));
  CHECK(cluster.decide("RetryWork", list.failed(1).id()));
  CHECK_FALSE(cluster.decide("RetryWork", list.failed(1).id()));
  CHECK(cluster.decide("DiscardWork", list.failed(2).id()));
  CHECK_EQ(cluster.get(0, ""), "hook t0 ");
  CHECK(cluster.list().unfinished().empty());
}

TEST_CASE("a failed timer leaves the list when a write cancels it or sets it again") {
  RemindersCluster cluster;
  cluster.start();
  cluster.fire("t", 3);
  cluster.is_broken = false;
  REQUIRE_EQ(cluster.run(0, "Erase", row("t1", {})), "");
  cluster.fire("t", 1);

  const lockstep::ListCrashesResponse list = cluster.list();
  for (const auto& work : list.failed()) CHECK(cluster.decide("RetryWork", work.id()));
  CHECK_EQ(cluster.get(0, ""), "t0 hook t2 ");
}

TEST_CASE("failed work is not retried while the members run different builds, unless the operator allows it") {
  RemindersCluster cluster(3);
  cluster[2].options.config.build = "another";
  cluster.start();
  cluster.is_broken = false;
  const std::uint64_t id = cluster.list().failed(0).id();
  CHECK_FALSE(cluster.decide("RetryWork", id));
  CHECK(cluster.decide("RetryWork", id, true));
}

TEST_CASE("a full list of failed work counts what it loses, and later timers fire") {
  RemindersCluster cluster;
  cluster.start();
  cluster.fire("t", kFailedWorkMax + 4);
  const std::string lost = R"(lockstep_service_unfinished_work{kind="lost",name=""})";
  CHECK_EQ(cluster.list().failed_size(), kFailedWorkMax);
  CHECK_EQ(cluster.metric(0, lost), 5);

  cluster.is_broken = false;
  cluster.fire("later", 1);
  CHECK_EQ(cluster.get(0, ""), "later0 ");
  CHECK(cluster.decide("DiscardWork", 0));
  CHECK_EQ(cluster.metric(0, lost), 0);
}

TEST_CASE("below feature level 17 failed work leaves no row") {
  RemindersCluster cluster;
  cluster[0].options.config.understood_level = node::Level::precise_limits;
  cluster.start();
  cluster.fire("t", 2);
  CHECK(cluster.list().failed().empty());
  CHECK_FALSE(cluster.decide("DiscardWork", 0));
}

}  // namespace
}  // namespace service::testing
