#include "apps/lib/runs/campaign/merged.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace runs::campaign {

namespace {

ShardResults finished_shard(std::uint64_t index, std::uint64_t shards, std::uint64_t runs) {
  ShardResults shard{"shard-" + std::to_string(index), {}};
  shard.results.shard = index;
  shard.results.shards = shards;
  shard.results.is_complete = true;
  shard.results.searches["cluster/seeds"] = {.scenario = "cluster", .strategy = "seeds", .runs = runs, .cpu_seconds = 1.5};
  return shard;
}

}  // namespace

TEST_CASE("a merged campaign passes only if every shard has finished with a run") {
  CHECK(merge({finished_shard(1, 2, 5), finished_shard(0, 2, 5)}, 7, 2).has_passed());

  ShardResults killed = finished_shard(3, 8, 4);
  killed.results.is_complete = false;
  const Merged merged = merge({finished_shard(2, 8, 10), killed, finished_shard(4, 8, 0), finished_shard(6, 8, 10)}, 7, 8);
  const std::vector<std::string> gaps = {"shards 0 to 1 of 8 are missing: they have left no results",
                                         "shard 3 of 8 did not finish: its results end after 4 runs", "shard 4 of 8 completed no run",
                                         "shard 5 of 8 is missing: it has left no results",
                                         "shard 7 of 8 is missing: it has left no results"};
  CHECK(merged.gaps == gaps);
  CHECK_EQ(merged.complete_shards, 2);
  CHECK_EQ(merged.totals.runs(), 24);
  CHECK_FALSE(merged.has_passed());
}

TEST_CASE("two copies of a shard count once") {
  CHECK_EQ(merge({finished_shard(0, 1, 5), finished_shard(0, 1, 9), finished_shard(0, 1, 7)}, 7, 1).totals.runs(), 9);
}

TEST_CASE("a finding has the failures of all shards, and the example of one that has examined it") {
  std::vector<ShardResults> shards = {finished_shard(0, 2, 5), finished_shard(1, 2, 5)};
  shards[0].results.findings["often"] = {.seed = 10, .failures = {{"cluster", 2}}};
  shards[1].results.findings["often"] = {.seed = 11, .failures = {{"cluster", 1}, {"single", 1}}, .is_examined = true};
  shards[0].results.findings["a-rare-one"] = {.failures = {{"single", 1}}};
  shards[0].results.probes = {{"one", {0, "x"}}, {"neither", {0, "never happens"}}};
  shards[1].results.probes = {{"one", {3, "only in one shard"}}, {"neither", {0, "never happens"}}};
  const Merged merged = merge(shards, 7, 2);
  REQUIRE_EQ(merged.findings.size(), 2);
  CHECK_EQ(merged.findings[0].finding.seed, 11);
  CHECK_EQ(merged.findings[0].directory, "shard-1");
  CHECK(merged.findings[0].finding.failures == Counts{{"cluster", 3}, {"single", 1}});
  const std::string page = campaign_page(merged);
  CHECK_NE(page.find("never happens"), std::string::npos);
  CHECK_EQ(page.find("only in one shard"), std::string::npos);
}

TEST_CASE("the message of a finding stays text in the page and in JUnit XML") {
  ShardResults shard = finished_shard(0, 1, 5);
  shard.results.findings["one"] = {.message = "<script>\"&\x01\xff\xef\xbf\xbf", .failures = {{"cluster", 1}}};
  const Merged merged = merge({shard}, 7, 1);
  for (const std::string& text : {campaign_page(merged), campaign_junit(merged)}) {
    CHECK_NE(text.find("&lt;script>&quot;&amp; \ufffd\ufffd"), std::string::npos);
    CHECK_EQ(text.find("<script>"), std::string::npos);
  }
}

TEST_CASE("the results of a shard are read as they were written, and anything else is rejected") {
  Results results = finished_shard(1, 2, 5).results;
  results.findings["raft-1"] = {.message = "two leaders", .failures = {{"cluster", 1}}};
  const std::string text = encode(results);
  const base::Result<Results> decoded = decode_results(text);
  REQUIRE(decoded);
  CHECK_EQ(encode(*decoded), text);

  const auto with = [&text](const std::string& before, const std::string& after) {
    return std::string(text).replace(text.find(before), before.size(), after);
  };
  for (const std::string& bad : {std::string(), text.substr(0, text.size() / 2),
                                 with("\"lockstep_campaign\": 1", "\"lockstep_campaign\": 2"), with("\"runs\": 5", "\"runs\": -5"),
                                 with("\"shards\": 2", "\"shards\": 1"), with("\"is_complete\"", "\"other\""), with("raft-1", "../raft")}) {
    CHECK_FALSE(decode_results(bad));
  }
}

}  // namespace runs::campaign
