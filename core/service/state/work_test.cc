// Work that waits or fails.
#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "core/node/level_list.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/state/earlier/failed_list.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

int delivery_count = 0;

// Its timers, its results and its hook throw while `is_broken` holds.
class Reminders : public lockstep::Service {
 public:
  explicit Reminders(const bool& is_broken, bool has_hook = false) : Service("features.Rows"), is_broken_(is_broken) {
    method("Erase", &Reminders::cancel);
    method("Load", &Reminders::load);
    method("Send", &Reminders::send);
    method("Get", &Reminders::get);
    method("Put", &Reminders::start);
    if (has_hook) on_version(1, &Reminders::begin);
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
  Row send(lockstep::Write& /*at*/, const Row& request) { return row(letters_.add(request)); }
  static lockstep::Result<std::string> deliver(const Row& /*request*/, const lockstep::Delivery& /*delivery*/) {
    return "response" + std::to_string(++delivery_count);
  }
  void on_sent(lockstep::Write& at, const Row& request, const std::string& response) { on_due(at, request.key() + ":" + response); }
  Row start(lockstep::Write& /*at*/, const Row& request) { return row(jobs_.start(request.key()) ? "started" : "running"); }
  lockstep::Step on_step(lockstep::Write& at, const std::string& key) {
    on_due(at, key);
    return lockstep::Step::done;
  }
  Row get(const Row& /*request*/) const { return row({}, done_.get()); }

  const bool& is_broken_;
  lockstep::Value<std::string> done_{this, "done"};
  lockstep::Timers<std::string> due_{this, "due", &Reminders::on_due};
  lockstep::Tasks<std::string> jobs_{this, "jobs", &Reminders::on_step};
  lockstep::Outbox<Row, std::string> letters_{this, "letters", deliver, &Reminders::on_sent};
};

struct RemindersCluster : FeaturesCluster {
  explicit RemindersCluster(std::size_t size = 1) : FeaturesCluster(size, [this] { return std::make_unique<Reminders>(is_broken); }) {}

  lockstep::ListCrashesResponse list() {
    return *call<lockstep::ListCrashesResponse>(0, "/lockstep.Crashes/List", lockstep::ListCrashesRequest());
  }
  bool decide(const std::string& method, std::uint64_t id) {
    lockstep::FailedWorkRequest request;
    request.set_id(id);
    return static_cast<bool>(call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/" + method, request));
  }
  void fire(const std::string& prefix, std::uint32_t count) {
    REQUIRE_EQ(run(0, "Load", counted(prefix, count)), "");
    sim.run_for(10s);
  }
  double row_count(const std::string& table) { return metric(0, "lockstep_service_table_rows{table=\"" + table + "\"}"); }
  void deploy(std::size_t member, const std::string& build, node::Level level = node::kNewestLevel) {
    members[member]->crash();
    members[member]->options.config.build = build;
    members[member]->run_at(level);
    start();
    sim.run_for(10s);
  }
  void start_with_hook() {
    for (const auto& member : members) {
      member->make_service = [this] { return std::make_unique<Reminders>(is_broken, true); };
      member->start();
    }
    sim.run_for(10s);
  }

  bool is_broken = true;
};

TEST_CASE("work that throws runs again only when the operator retries it, and then once") {
  RemindersCluster cluster;
  cluster.start();
  cluster.fire("t", 2);
  const lockstep::ListCrashesResponse list = cluster.list();
  REQUIRE_EQ(list.failed_size(), 2);
  CHECK_FALSE(cluster.decide("RetryWork", list.failed(0).id()));

  cluster.is_broken = false;
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.get(0, ""), "");
  CHECK(cluster.decide("RetryWork", list.failed(0).id()));
  CHECK_FALSE(cluster.decide("RetryWork", list.failed(0).id()));
  CHECK(cluster.decide("DiscardWork", list.failed(1).id()));
  CHECK_EQ(cluster.get(0, ""), "t0 ");
  CHECK(cluster.list().unfinished().empty());
  CHECK_EQ(cluster.row_count("due"), 0);
}

TEST_CASE("a failed timer leaves the list when a write cancels it or sets it again") {
  for (const node::Level level : {node::Level::release_0_5, node::kNewestLevel}) {
    RemindersCluster cluster;
    cluster.deploy(0, "broken", level);
    cluster.fire("t", 2);
    cluster.is_broken = false;
    cluster.deploy(0, "fixed");
    REQUIRE_EQ(cluster.run(0, "Erase", row("t1", {})), "");
    cluster.fire("t", 1);

    CHECK(cluster.list().failed().empty());
    CHECK_EQ(cluster.get(0, ""), "t0 ");
  }
}

TEST_CASE("a new cluster whose hook throws serves only administrators, until that hook has succeeded or was discarded") {
  for (const std::string decision : {"RetryWork", "DiscardWork"}) {
    CAPTURE(decision);
    RemindersCluster cluster(3);
    cluster.start_with_hook();
    for (const auto& member : cluster.members) member->crash();
    cluster.is_broken = false;
    cluster.start_with_hook();
    for (const auto& member : cluster.members) {
      CHECK_FALSE(member->is_ready);
      CHECK(member->has_logged("serves no clients, because a hook has failed"));
    }
    CHECK_FALSE(static_cast<bool>(cluster.call<Row>(0, "/features.Rows/Get", Row())));

    REQUIRE_EQ(cluster.list().failed_size(), 1);
    REQUIRE(cluster.decide(decision, cluster.list().failed(0).id()));
    cluster.start();  // waits until all are ready
    CHECK_EQ(cluster.get(1, ""), decision == "RetryWork" ? "hook " : "");
  }
}

TEST_CASE("failed work is retried whatever the members' builds, but not below feature level 23") {
  RemindersCluster cluster(3);
  for (const auto& member : cluster.members) member->run_at(node::Level::release_0_6);
  cluster.start();
  cluster.fire("t", 1);
  cluster.is_broken = false;
  const std::uint64_t id = cluster.list().failed(0).id();
  CHECK_FALSE(cluster.decide("RetryWork", id));
  for (std::size_t member = 0; member < 3; ++member) cluster.deploy(member, "build " + std::to_string(member));
  CHECK(cluster.decide("RetryWork", id));
  CHECK_EQ(cluster.get(1, ""), "t0 ");
}

TEST_CASE("a handler that keeps throwing loses no timer, and pauses until no member has that build") {
  constexpr std::uint32_t kCount = kFailedWorkMax + 100;
  RemindersCluster cluster(3);
  cluster.start();
  cluster.fire("t", kCount);
  CHECK_EQ(cluster.row_count("due"), kCount);
  CHECK_EQ(cluster.list().failed_size(), 2);

  cluster.is_broken = false;
  cluster.deploy(0, "fixed");
  cluster.deploy(1, "fixed");
  CHECK_EQ(cluster.row_count("due"), kCount);
  cluster.deploy(2, "fixed in another way");
  CHECK_EQ(cluster.row_count("due"), 2);
}

TEST_CASE("a member that was down while work threw does not run that work with its fixed build") {
  const bool is_fixed_build_broken = false;
  RemindersCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(1s);
  cluster[2].crash();
  cluster.sim.run_for(10s);
  cluster.fire("t", 5);

  cluster[2].make_service = [&] { return std::make_unique<Reminders>(is_fixed_build_broken); };
  cluster.deploy(2, "fixed");
  CHECK_EQ(cluster.get(2, ""), "");
  CHECK_EQ(cluster.metric(2, R"(lockstep_service_table_rows{table="due"})"), 5);
}

TEST_CASE("an error of the leader alone parks that work on all members") {
  std::array<bool, 3> is_broken = {};
  RemindersCluster cluster(3);
  for (std::size_t i = 0; i < 3; ++i) cluster[i].make_service = [&is_broken, i] { return std::make_unique<Reminders>(is_broken[i]); };
  cluster.start();
  is_broken.at(cluster.leader()) = true;
  cluster.fire("t", 1);
  for (std::size_t i = 0; i < 3; ++i) CHECK_EQ(cluster.metric(i, R"(lockstep_service_table_rows{table="due"})"), 1);
  CHECK_EQ(cluster.list().failed_size(), 1);
}

TEST_CASE("a write starts a failed task again") {
  RemindersCluster cluster;
  cluster.start();
  const auto start = [&cluster] { return cluster.call<Row>(0, "/features.Rows/Put", row("job"))->key(); };
  CHECK_EQ(start(), "started");
  cluster.sim.run_for(10s);
  cluster.is_broken = false;
  CHECK_EQ(start(), "started");
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.get(0, ""), "job ");
}

TEST_CASE("retrying the work that has thrown enables its handler, and a failed retry does not disable it") {
  RemindersCluster cluster;
  cluster.start();
  cluster.fire("t", 1);
  const std::uint64_t first = cluster.list().failed(0).id();
  for (int i = 0; i < 3; ++i) CHECK_FALSE(cluster.decide("RetryWork", first));
  CHECK_EQ(cluster.metric(0, R"(lockstep_service_disabled_method{method="due"})"), 0);
  cluster.fire("u", 5);
  CHECK_EQ(cluster.metric(0, R"(lockstep_service_disabled_method{method="due"})"), 1);

  cluster.is_broken = false;
  CHECK(cluster.decide("RetryWork", first));
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.get(0, ""), "t0 u1 u2 u3 u4 ");
}

TEST_CASE("a request whose result has failed keeps its response, and no later leader delivers it again") {
  delivery_count = 0;
  RemindersCluster cluster;
  cluster.start();
  const auto sent = cluster.call<Row>(0, "/features.Rows/Send", row("a"));
  cluster.sim.run_for(10s);
  cluster.is_broken = false;
  cluster.deploy(0, "fixed");
  CHECK_EQ(cluster.row_count("letters"), 1);
  REQUIRE_EQ(cluster.list().failed_size(), 1);
  CHECK_EQ(cluster.list().failed(0).key(), sent->key());

  CHECK(cluster.decide("RetryWork", cluster.list().failed(0).id()));
  CHECK_EQ(cluster.get(0, ""), "a:response1 ");
  CHECK_EQ(cluster.row_count("letters"), 0);
  CHECK_EQ(delivery_count, 1);
}

TEST_CASE("what feature level 19 has in its list, or has lost, stays as it is after an upgrade") {
  RemindersCluster cluster;
  cluster.deploy(0, "old", node::Level::release_0_5);
  cluster.fire("t", kFailedWorkMax + 4);
  const lockstep::ListCrashesResponse before = cluster.list();
  cluster.is_broken = false;
  cluster.deploy(0, "new");
  REQUIRE_EQ(cluster.metric(0, "lockstep_feature_level"), node::to_number(node::kNewestLevel));

  const std::string lost = R"(lockstep_service_unfinished_work{kind="lost",name=""})";
  CHECK_EQ(cluster.list().failed_size(), kFailedWorkMax);
  CHECK_EQ(cluster.metric(0, lost), 4);
  CHECK(cluster.decide("RetryWork", before.failed(0).id()));
  CHECK_EQ(cluster.get(0, ""), "t0 ");
  CHECK(cluster.decide("DiscardWork", 0));
  CHECK_EQ(cluster.metric(0, lost), 0);
}

TEST_CASE("a new cluster takes today's feature level although a founder has connected and then stays silent") {
  RemindersCluster cluster(3);
  for (const auto& member : cluster.members) member->start();
  const auto leads = [](const auto& member) { return member->has_logged("became leader"); };
  cluster.wait_until([&] { return std::ranges::any_of(cluster.members, leads); });
  const auto leader = static_cast<std::size_t>(std::ranges::find_if(cluster.members, leads) - cluster.members.begin());
  cluster[(leader + 1) % 3].crash();
  cluster.wait_until([&] { return cluster[leader].is_ready; });
  CHECK(cluster.sim.now().since_start() > 6s);  // the leader has waited for it
  CHECK_EQ(cluster.metric(leader, "lockstep_feature_level"), node::to_number(node::kNewestLevel));
}

TEST_CASE("by the rules of 0.4.0 failed work leaves no row") {
  RemindersCluster cluster;
  cluster[0].run_at(node::Level::release_0_4);
  cluster.start();
  cluster.fire("t", 2);
  CHECK(cluster.list().failed().empty());
}

}  // namespace
}  // namespace service::testing
