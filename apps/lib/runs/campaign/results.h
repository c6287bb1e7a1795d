// apps/lib/runs/campaign/results.h: what one shard of a campaign has done and found (docs/formats/campaign.md).
//
// It is all that a killed shard needs to continue, and all that `merge` needs for its page.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace runs::campaign::inline lockstep_internal {

inline constexpr std::uint64_t kShardsMax = 100'000;

using Counts = std::map<std::string, std::uint64_t>;

// The totals of one strategy in one scenario.
struct SearchTotals {
  std::string scenario = {};
  std::string strategy = {};
  std::uint64_t batches = 0;  // that were started; their seeds are never used again
  std::uint64_t runs = 0;
  std::uint64_t failures = 0;
  double cpu_seconds = 0;
  double simulated_seconds = 0;
  // Only a sweep sets these fields, which count its pairs of an event and a fault, and hold sim::Sweep::tries().
  std::uint64_t pairs_tried = 0;
  std::uint64_t pairs_left = 0;
  Counts tries = {};
};

// The failures with one cause. The fields up to `seed` describe the first of them.
struct Finding {
  std::string cause = {};
  std::string verdict = {};
  std::string oracle = {};
  std::string message = {};
  std::string scenario = {};
  std::string strategy = {};  // kEarlier for a trace of an earlier campaign
  std::uint64_t seed = 0;
  Counts failures = {};      // by scenario
  bool is_examined = false;  // shrinking and reporting have ended, with or without a result
};
inline constexpr std::string_view kEarlier = "earlier";

struct Probe {
  std::uint64_t runs = 0;  // that reached it
  std::string note = {};   // what reaches it
};

struct Results {
  std::string program = {};
  std::string build = {};
  std::string executable = {};  // a hash of the program's file
  std::uint64_t seed = 0;       // identifies the campaign
  std::uint64_t shard = 0;      // invariant: shard < shards
  std::uint64_t shards = 1;
  std::uint64_t started_at = 0;  // seconds since 1970
  bool is_complete = false;      // it has used its budget, and examined its findings

  // Summed over all processes that have worked on the shard.
  double wall_seconds = 0;
  double examining_cpu_seconds = 0;  // for replays, shrinking and reports

  bool has_replayed = false;                        // all traces of earlier campaigns
  std::map<std::string, std::string> replays = {};  // what came of each, by its file
  std::map<std::string, SearchTotals> searches = {};
  std::map<std::string, Finding> findings = {};  // by ID
  std::map<std::string, Probe> probes = {};

  // Numbers of runs (blind_spots.h). Files of earlier releases lack these.
  Counts exemptions = {};
  Counts features = {};
  Counts feature_pairs = {};  // by "A+B", where A < B

  std::uint64_t runs() const;
  double search_cpu_seconds() const;
};

// The values of Results::replays.
inline constexpr std::string_view kStillFails = "still fails";
inline constexpr std::string_view kPassesNow = "passes";
inline constexpr std::string_view kCannotRun = "cannot be run";

std::uint64_t sum_of(const Counts& counts);

std::string encode(const Results& results);
// invalid, with the reason, for anything that encode() cannot have written.
base::Result<Results> decode_results(std::string_view text);

}  // namespace runs::campaign
