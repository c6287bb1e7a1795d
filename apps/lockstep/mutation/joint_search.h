// apps/lockstep/mutation/joint_search.h: searches for all planted bugs at once.
//
// Each batch of runs has all bugs switched on that are still wanted. When a run fails, an Isolation finds the guilty bug. Only a bug that
// makes the run fail alone counts as found. It is then switched off, unless it is so hard that more failures are wanted to measure its rate.
//
// Two bugs are rivals, and take turns, if they change the same function or have failed a run only together.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lockstep/mutation/isolation.h"
#include "apps/lockstep/mutation/process_pool.h"
#include "apps/lockstep/mutation/scoreboard.h"
#include "apps/lockstep/mutation/strategies.h"
#include "core/base/result.h"

namespace lockstep {

struct JointOptions {
  runs::Seeds seeds;
  double cpu_seconds_max = 0;  // the CPU limit for the batches in which one bug is switched on
  unsigned jobs = 1;
  bool uses_only_sweep = false;
  std::filesystem::path state_file = {};  // to continue from and to save to; empty: none
};

class JointSearch {
 public:
  using Rivals = std::set<std::pair<unsigned, unsigned>>;  // switches, the lower one first
  using Found = std::function<void(const Search&)>;

  // The switch of each search is its position, counted from 1.
  JointSearch(std::filesystem::path build, const std::filesystem::path& work, JointOptions options, std::vector<Search> searches,
              Rivals rivals);

  // Calls `found` at each bug's first failure. Afterwards fails if a run has failed with all switches off.
  base::Status run(const Found& found);
  const std::vector<Search>& searches() const { return searches_; }
  double cpu_seconds() const { return cpu_seconds_; }

 private:
  struct Progress {
    std::uint64_t used_seeds = 0;
    double place = 0;  // its CPU time, divided by its weight at that time
  };
  // One batch, and the isolation of its failure.
  struct Job {
    unsigned number = 0;
    const Strategy* strategy = nullptr;
    double weight = 1;
    Isolation::Switches on = {};  // after the batch: those that may still be guilty
    std::string replay = {};      // the command that repeats the failing run
    std::filesystem::path trace = {};
    std::uint64_t seed = 0;
    bool passes_without_bugs = false;
    std::optional<Isolation> isolation = {};
  };
  using Then = std::function<void(const ProcessPool::Result&, const std::string& output)>;

  bool is_wanted(const Search& search) const;
  double weight_of(const Strategy& strategy) const;
  void join_late(const Strategy& strategy);
  Isolation::Switches choose_switches();
  void execute(Job& job, const Isolation::Switches& on, const std::string& command, Then then);

  void start_batch(Job& job);
  void on_batch_end(Job& job, const ProcessPool::Result& result, const std::string& output);
  void replay(Job& job, const Isolation::Switches& on, std::function<void(const std::optional<std::string>& oracle)> then);
  void begin_isolation(Job& job, const std::string& oracle);
  void continue_isolation(Job& job);
  void on_isolated(Job& job, const Isolation& isolation);
  void keep_trace(const Job& job, const std::string& name) const;

  void load();
  void save() const;

  const std::filesystem::path build_;
  const std::filesystem::path scratch_;
  const std::filesystem::path traces_;  // the traces of the runs that found a bug
  const JointOptions options_;
  std::vector<Search> searches_;
  Rivals rivals_;
  std::map<const Strategy*, Progress> progress_;
  std::uint64_t batches_ = 0;
  double cpu_seconds_ = 0;  // the CPU time of all batches and isolations
  ProcessPool pool_{options_.jobs};
  Found found_;
  base::Status status_;
};

}  // namespace lockstep
