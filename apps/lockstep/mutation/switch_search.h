// apps/lockstep/mutation/switch_search.h: searches for one bug after the other, in a build in which each lies behind a switch (mutations.h).
//
// A round first makes a survey: it runs each strategy with all switches off, and records which switches would have changed each run. A
// bug is then tried only on those runs. Each round takes twice as long as the one before.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lockstep/mutation/process_pool.h"
#include "apps/lockstep/mutation/scoreboard.h"
#include "apps/lockstep/mutation/strategies.h"
#include "core/base/result.h"

namespace lockstep {

struct Suspect {
  unsigned number = 0;  // the number of its switch
  Search search;        // an empty scenario stands for all
  bool has_changed_a_run = false;
};

struct SearchOptions {
  runs::Seeds seeds;
  double cpu_seconds_max = 0;  // for one suspect
  unsigned jobs = 1;
  std::string simulator_flags = {};
  bool waits_for_oracle = false;  // a failure of another oracle than the suspect's does not end its search
  // A sweep does not pay in a short search, because its first runs only learn.
  std::function<bool(const Strategy&)> uses = [](const Strategy& strategy) { return strategy.name != "sweep"; };
};

// The programs that a search in these scenarios needs. An empty name stands for all scenarios.
std::set<std::string> programs_for(const std::set<std::string>& scenarios);

class SwitchSearch {
 public:
  using Done = std::function<void(const Suspect&)>;

  SwitchSearch(std::filesystem::path build, const std::filesystem::path& work, SearchOptions options);

  // Calls `done` once for each suspect. Afterwards fails if a run has failed with all switches off.
  base::Status run(std::vector<Suspect> suspects, const Done& done);
  // `done` may add commands to this pool, and run() waits for them.
  ProcessPool& pool() { return pool_; }
  // The runs and the CPU time of the surveys, as a line.
  std::string survey_text() const;

 private:
  struct Candidate {
    const Strategy* strategy = nullptr;
    std::string command;
    std::uint64_t seed = 0;
    std::string digest;  // empty for a test program
    double place = 0;    // its strategy's CPU time up to it, divided by that strategy's weight
    std::set<unsigned> switches;
    std::string trace = {};
  };

  void collect_candidates(const std::vector<const Strategy*>& strategies, double seconds_per_weight);
  void survey_simulator(const Strategy& strategy, std::uint64_t seconds);
  void survey_program(const Strategy& strategy, std::uint64_t seconds);
  void on_survey_failed(const std::filesystem::path& log);
  void try_next(Suspect& suspect, std::size_t first, const Done& done);
  void record_run_result(Suspect& suspect, const Candidate& candidate, const ProcessPool::Result& result, const std::string& output) const;
  bool is_over(const Suspect& suspect) const;
  std::filesystem::path file_of(const Strategy& strategy, std::string_view suffix) const;

  const std::filesystem::path build_;
  const std::filesystem::path scratch_;
  const std::filesystem::path traces_;  // the traces of the runs that found a bug
  const SearchOptions options_;
  ProcessPool pool_{options_.jobs};
  std::map<const Strategy*, std::uint64_t> used_seeds_;
  std::vector<Candidate> candidates_;
  double survey_cpu_seconds_ = 0;
  base::Status status_;
};

}  // namespace lockstep
