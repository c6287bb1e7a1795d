#include "sim/etcd/watch/watch_plan.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/etcd/scenario/single.h"
#include "sim/oracles/progress.h"
#include "sim/tenant.h"

namespace sim::etcd {

namespace {

WatchLine watch_line(std::string_view text) {
  const base::Result<std::optional<WatchLine>> line = parse_watch_line(text);
  REQUIRE(line);
  REQUIRE(line->has_value());
  return **line;
}

}  // namespace

TEST_CASE("what a watching client does can be written and read") {
  for (const char* text : {"watch new k1", "watch new k1 k5", "watch new k1 *", "watch new * *", "watch new k1 prev noput nodelete fragment progress id=3 from=-10",
                           "watch new k1 k2 from=0", "watch new * * progress from=+12", "watch cancel 3", "watch progress", "watch pause 500", "watch move"}) {
    CAPTURE(text);
    CHECK_EQ(to_text(watch_line(text)), text);
  }
  const WatchLine line = watch_line("watch new * k5 nodelete from=+7");
  CHECK_EQ(line.key, std::string(1, '\0'));
  CHECK_EQ(line.range_end, "k5");
  CHECK(line.no_deletes);
  CHECK_FALSE(line.no_puts);
  CHECK_EQ(line.from, 7);
  CHECK_EQ(watch_line("watch pause 1500").lasting, std::chrono::milliseconds(1500));
}

TEST_CASE("what only looks like it is refused, and what does not is somebody else's") {
  for (const char* text : {"watch", "watch new", "watch old k1", "watch new k1 k2 k3", "watch new k1 id=0", "watch new k1 id=", "watch new k1 from=x", "watch cancel",
                           "watch cancel k1", "watch cancel -1", "watch progress 3", "watch pause", "watch pause -1", "watch pause 1000001", "watch move 2"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_watch_line(text));
  }
  for (const char* text : {"get k1", "member voter", "watching k1", ""}) {
    CAPTURE(text);
    REQUIRE(parse_watch_line(text));
    CHECK_FALSE(parse_watch_line(text)->has_value());
  }
}

TEST_CASE("most seeds have clients that watch, behind all others, in all ways and only while things go wrong" * doctest::test_suite("slow")) {
  for (const auto& make : {make_cluster, make_membership, make_single}) {
    const std::unique_ptr<Scenario> scenario = make();
    CAPTURE(scenario->name());
    constexpr int kSeeds = 200;
    int watched = 0;
    std::set<std::string> words;
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      CAPTURE(seed);
      const Plan plan = scenario->draw_plan(seed);
      REQUIRE_EQ(contradiction(plan), "");
      bool has_watcher = false;
      for (const Operation& operation : plan.operations) {
        const base::Result<std::optional<WatchLine>> line = parse_watch_line(operation.what);
        REQUIRE(line);
        if (!line->has_value()) {
          const auto is_of = [&](std::string_view word) { return operation.what.starts_with(word); };
          const bool is_behind = is_of("lease ") || is_of("unfinished ") || is_of("as ") || is_of("save ") || is_of("room ") || is_of("put q") || is_of("metrics ") || is_of("page ") || is_of("together ") || is_of("version ") || is_of("round") || is_of("misuse ") || is_of("collect ") || is_of("traced ");
          REQUIRE_MESSAGE((is_behind || !has_watcher), "clients that watch come last, but for those that use leases, for users, and for who saves backups, makes room or reads metrics");
          continue;
        }
        has_watcher = true;
        REQUIRE_LT(operation.at, plan.duration - kCaughtUpWithin);
        for (const std::string_view word : base::split(operation.what, ' ')) {
          words.emplace(word.substr(0, word.find('=') == word.npos ? word.size() : word.find('=') + 1));
        }
      }
      if (has_watcher) ++watched;
    }
    CHECK_GT(watched, kSeeds / 2);
    CHECK_LT(watched, kSeeds);
    for (const char* word : {"new", "cancel", "progress", "pause", "move", "prev", "noput", "nodelete", "fragment", "id=", "from=", "*"}) {
      CAPTURE(word);
      CHECK_EQ(words.count(word), 1);
    }
  }
}

}  // namespace sim::etcd
