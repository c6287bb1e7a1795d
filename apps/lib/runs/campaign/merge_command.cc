// The command `merge`: finds the shards of one campaign in some directories, and writes their common page.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/campaign/commands.h"
#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/campaign/merged.h"
#include "apps/lib/runs/campaign/summary.h"
#include "core/base/format.h"
#include "core/base/number.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

struct FoundShards {
  std::vector<ShardResults> readable;
  std::map<std::filesystem::path, std::string> unreadable;  // the error, by the shard's directory
};

FoundShards find_shards(const std::vector<std::string>& roots) {
  FoundShards found;
  for (const std::string& root : roots) {
    for (const std::filesystem::path& file : files_ending_with(root, kResultsFile)) {
      if (file.filename() != kResultsFile) continue;
      base::Result<Results> results = read_results(file);
      if (results) found.readable.push_back({file.parent_path(), std::move(*results)});
      else found.unreadable[file.parent_path()] = results.error().detail;
    }
  }
  return found;
}

// Shards of different programs or divisions would be added up to nonsense, or would hide each other.
base::Status check_one_campaign(const std::vector<ShardResults>& shards) {
  const ShardResults& first = shards.front();
  for (const ShardResults& shard : shards) {
    const auto program = [](const ShardResults& one) { return std::filesystem::path(one.results.program).filename(); };
    if (shard.results.shards == first.results.shards && program(shard) == program(first)) continue;
    return base::fail(base::Code::damaged, first.directory.string() + " and " + shard.directory.string() +
                                               " have the same seed, but differ in their program or their number of shards; "
                                               "name only the directories of one campaign");
  }
  return {};
}

base::Result<int> run_merge(const Flags& flags) {
  if (flags.words().empty()) return usage_error("name the directories of the shards");
  if (flags.text("output").empty()) return usage_error("name a directory for the page with -o");
  std::optional<std::uint64_t> seed = base::parse_number<std::uint64_t>(flags.text("seed"));
  if (flags.is_given("seed") && !seed) return bad_value({"seed", flags.text("seed")}, "a number");

  FoundShards found = find_shards(flags.words());
  std::vector<ShardResults>& shards = found.readable;
  if (!seed && shards.empty()) {
    const std::string why =
        found.unreadable.empty() ? "no campaign has left results in these directories" : found.unreadable.begin()->second;
    return base::fail(base::Code::not_found, why);
  }
  if (!seed) seed = std::ranges::max_element(shards, {}, [](const ShardResults& one) { return one.results.started_at; })->results.seed;
  std::erase_if(shards, [&seed](const ShardResults& one) { return one.results.seed != *seed; });
  if (!shards.empty()) {
    if (const base::Status checked = check_one_campaign(shards); !checked) return base::fail(checked.error());
  }

  Merged merged = merge(shards, *seed, shards.empty() ? 0 : shards.front().results.shards);
  if (shards.empty()) merged.gaps.emplace_back("all shards are missing: none has left results");
  for (const auto& [directory, error] : found.unreadable) {
    const std::string parent = directory.parent_path().filename().string();
    const bool is_of_another_campaign = parent.starts_with("campaign-") && parent != campaign_directory({}, *seed).string();
    if (!is_of_another_campaign) merged.gaps.push_back(error);
  }
  const std::filesystem::path output = flags.text("output");
  if (const base::Status written = write_merged(merged, output); !written) return base::fail(written.error());
  base::print("{}", summary_text(merged, output));
  return merged.has_passed() ? 0 : 1;
}

}  // namespace

Command merge_command() {
  return {.name = "merge",
          .arguments = "DIR... -o DIR",
          .summary = "combine the shards of a campaign into one page",
          .description =
              "Finds the shards of a campaign below the given directories, and reports those that are missing or did not finish. It "
              "writes index.html with the findings, the runs per scenario and the probes that no run reached; junit.xml; and the "
              "traces and reports of the findings.",
          .flags = {{"output", "DIR", "directory for the page", "", 'o'},
                    {"seed", "N", "the campaign's --seed; by default the campaign that started last"}},
          .example = "merge results -o page",
          .exit_codes =
              "0 all shards finished without a failure; 1 there is a finding, or a shard is missing or did not finish; "
              "2 invalid command line, or the directories cannot be used.",
          .run = run_merge};
}

}  // namespace runs::campaign
