// apps/lib/runs/campaign/merged.h: the results of a campaign's shards, added up.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "apps/lib/runs/campaign/results.h"

namespace runs::campaign::inline lockstep_internal {

struct ShardResults {
  std::filesystem::path directory;
  Results results;
};

struct MergedFinding {
  std::string id;
  Finding finding;                  // with the failures of all shards
  std::filesystem::path directory;  // the directory of the shard whose example it shows
  // Which of its files the page can link to; write_merged() sets them.
  bool has_trace = false;
  bool has_small_trace = false;
  bool has_report = false;
};

struct Merged {
  Results totals;                       // without findings; `shard` and `is_complete` mean nothing
  std::vector<MergedFinding> findings;  // the most frequent first
  // Why the campaign did not test all that it should have, as sentences: missing or unfinished shards, and files that cannot be read.
  std::vector<std::string> gaps;
  std::uint64_t complete_shards = 0;
  std::size_t executables = 0;  // how many different ones ran

  bool has_passed() const { return findings.empty() && gaps.empty(); }
};

// `shards` belong to one campaign of `expected` shards. Of two copies of a shard, the one with more runs counts.
Merged merge(const std::vector<ShardResults>& shards, std::uint64_t seed, std::uint64_t expected);

// Writes index.html and junit.xml into `output`, and copies the files of the findings there.
base::Status write_merged(Merged& merged, const std::filesystem::path& output);

std::string campaign_page(const Merged& merged);
std::string campaign_junit(const Merged& merged);

}  // namespace runs::campaign
