#include "apps/lib/runs/campaign/blind_spots.h"

#include <doctest/doctest.h>

#include "apps/lib/runs/campaign/merged.h"
#include "sim/exemptions.h"

namespace runs::campaign {

TEST_CASE("exemptions and pairs of features add up across shards and resumed campaigns") {
  std::vector<ShardResults> shards(2);
  for (std::uint64_t index = 0; index < shards.size(); ++index) {
    sim::Outcome outcome;
    outcome.exemptions = {"archive_gap", "of_another_build"};
    outcome.features = {{"backup", true}, {"quota", index == 0}, {"repair", index == 1}, {"tasks", false}};
    Results killed{.shard = index, .shards = 2};
    count_blind_spots(outcome, killed);
    shards[index].results = decode_results(encode(killed)).value();
    count_blind_spots(outcome, shards[index].results);
  }

  const Merged merged = merge(shards, 7, 2);
  CHECK(merged.totals.feature_pairs == Counts{{"backup+quota", 2}, {"backup+repair", 2}});
  const std::string text = blind_spots_text(merged.totals);
  CHECK(text.starts_with("exemptions that applied:\n  archive_gap (4 runs): An archive may have a gap"));
  CHECK_NE(text.find("of_another_build (4 runs)"), std::string::npos);
  CHECK(text.ends_with("features that never ran: tasks\nfeatures that never ran together:\n  quota: repair\n  repair: quota\n"));
  const std::string page = campaign_page(merged);
  CHECK_NE(page.find("<td>too_much_damage</td>\n<td>0</td>"), std::string::npos);
  CHECK_NE(page.find("<td>not counted</td>"), std::string::npos);
  CHECK_NE(page.find("<td>quota</td>\n<td>2</td>\n<td>repair</td>"), std::string::npos);
}

TEST_CASE("the results of a release that counted no exemptions still load") {
  const std::string text = encode({});
  const base::Result<Results> old = decode_results(text.substr(0, text.find(",\n \"exemptions\"")) + "}");
  REQUIRE(old);
  CHECK(blind_spots_text(*old).empty());
}

TEST_CASE("the list of exemptions follows the enumeration, and each has its own name and a reason") {
  Counts names;
  for (const sim::ExemptionInfo& info : sim::all_exemptions()) {
    CHECK_EQ(static_cast<std::size_t>(info.exemption), names.size());
    CHECK(names.emplace(info.name, 1).second);
    CHECK(info.reason.ends_with('.'));
  }
}

}  // namespace runs::campaign
