// apps/lib/runs/campaign/shard.h: runs one shard of a campaign until its budget is used.
//
// A free job takes the first of these that is left: replaying a trace of an earlier campaign, examining a finding, and a batch of the
// search that is furthest behind. When the budget is used, the batches end after their current runs. The first two kinds are completed.
//
// The shard saves its results every few seconds and at each new finding, after that finding's trace. A process that continues after a kill
// skips the rest of the batches that had started, and repeats replays and examinations that had not ended.
#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include "apps/lib/runs/campaign/results.h"
#include "apps/lib/runs/child_process.h"
#include "apps/runs/program.h"
#include "core/base/result.h"

namespace runs::campaign::inline lockstep_internal {

// These limits apply to all processes of a shard together. 0 means no limit.
struct Budget {
  double wall_seconds = 0;
  double cpu_seconds = 0;  // the CPU time for the searches, without replays and examinations
  std::uint64_t runs = 0;
};

struct ShardOptions {
  std::filesystem::path root;
  std::vector<std::filesystem::path> earlier;  // where traces of earlier campaigns are, besides `root`
  std::vector<const sim::Scenario*> scenarios;
  Budget budget;
  unsigned jobs = 1;
  double hang_seconds = kHangSeconds;
  double shrink_cpu_seconds = 0;  // for each finding
};

// Continues from `results`, and leaves them complete. It fails if it cannot write its files.
base::Status run_shard(const Program& program, const ShardOptions& options, Results& results);

}  // namespace runs::campaign
