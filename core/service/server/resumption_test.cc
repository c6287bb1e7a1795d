// A history that resumes from a backup, or from a survivor with --force-new-cluster (core/node/lineage/lineage.h).
#include <doctest/doctest.h>

#include <cstdint>
#include <string>

#include "core/node/level_list.h"
#include "core/service/state/header.h"
#include "core/service/testing/test_backups.h"
#include "core/service/testing/test_script.h"

namespace service::testing {
namespace {

struct IndexCluster : ScriptCluster {
  explicit IndexCluster(std::size_t size) : ScriptCluster(size) {
    set_custom([](Script& /*script*/, lockstep::Write& at) { return std::to_string(at.index); });
    for (const auto& member : members) member->options.config.finalizes_manually = true;
  }

  std::uint64_t next_index(std::size_t member) { return std::stoull(write(member, "custom")); }

  // The first member has the timer `t`, which has fired in the original cluster.
  void check_resumes_beyond(std::uint64_t used_index) {
    const std::uint64_t index = next_index(0);
    CHECK_GT(index, used_index);
    CHECK_LT(index, std::uint64_t{1} << 53U);
    CHECK(has_metric(0, "lockstep_feature_level " + std::to_string(node::to_number(node::kNewestLevel))));
    sim.run_for(60s);
    CHECK_EQ(read(0, "t"), "");
    release_work(*this);
    sim.run_for(1s);
    CHECK_EQ(read(0, "t"), "!");
  }
};

TEST_CASE("a forced survivor holds its due timers, and repeats no at.index") {
  IndexCluster cluster(3);
  SUBCASE("of this release") {}
  SUBCASE("of the previous one") {
    for (const auto& member : cluster.members) member->run_at(node::Level::release_0_6);
  }
  cluster.start();
  cluster.write(0, "timer t 1000");
  cluster[0].crash();
  cluster.sim.run_for(5s);
  REQUIRE_EQ(cluster.read(1, "t"), "!");
  const std::uint64_t used_index = cluster.next_index(1);
  cluster[1].crash();
  cluster[2].crash();

  cluster[0].run_at(node::kNewestLevel);
  cluster[0].options.config.force_new_cluster = true;
  cluster[0].start();
  cluster.wait_until([&] { return cluster[0].is_ready; });
  cluster.check_resumes_beyond(used_index);
}

TEST_CASE("each restore of one backup holds its timers, and begins beyond the at.index of the others") {
  IndexCluster cluster(1);
  SUBCASE("of this release") {}
  SUBCASE("of the previous one") { cluster[0].run_at(node::Level::release_0_6); }
  cluster.start();
  cluster.write(0, "timer t 5000");
  const std::string backup = save_backup(cluster, 0);
  cluster[0].run_at(node::kNewestLevel);
  for (int restores = 0; restores < 2; ++restores) {
    const std::uint64_t used_index = cluster.next_index(0);
    restore_member(cluster[0], backup);
    cluster.start();
    cluster.check_resumes_beyond(used_index);
  }

  // A restart is no resumption.
  const std::uint64_t index = cluster.next_index(0);
  cluster[0].crash();
  cluster.start();
  CHECK_EQ(cluster.next_index(0), index + 1);
}

TEST_CASE("the count of writes leaps ahead even if the clock is behind it") {
  Header header;
  header.write_count = 1'800'000'000'000'000;
  header.resume(1);
  CHECK_GT(header.write_count, 1'800'000'000'000'000 + 1'000'000'000);
}

}  // namespace
}  // namespace service::testing
