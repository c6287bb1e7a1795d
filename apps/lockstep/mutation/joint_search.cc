#include "apps/lockstep/mutation/joint_search.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <system_error>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/mutation/planted_bugs.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

constexpr std::uint64_t kJointBatchSeeds = 16;
// A sweep learns for 16 runs, and pays only in a long search.
constexpr std::uint64_t kSweepBatchSeeds = 256;
constexpr double kSweepAfterCpuSeconds = 1800;
// The weight of a scenario in which one bug is still missing, relative to the weights of the test programs.
constexpr double kJointScenarioWeight = 20;
constexpr double kFoundBugWeight = 0.1;
// Charged in advance, so that parallel jobs take different strategies and do not isolate the same bugs.
constexpr double kBatchStartSeconds = 0.1;
// A hard bug stays switched on until it has failed this often.
constexpr std::uint64_t kFailuresWanted = 5;
// Many planted bugs loop. With this flag a turn may take 2 CPU seconds, and a run 60.
constexpr std::string_view kShortHangLimit = " --hang-limit 2";

std::string key_of(const Strategy& strategy) { return std::string(strategy.scenario) + "/" + std::string(strategy.name); }

double share_of_scenario(const Strategy& strategy) {
  double all = 0;
  for (const Strategy& other : kStrategies) all += other.scenario == strategy.scenario ? other.weight : 0;
  return strategy.weight / all;
}

std::pair<unsigned, unsigned> ordered_pair(unsigned one, unsigned other) { return std::minmax(one, other); }

}  // namespace

JointSearch::JointSearch(std::filesystem::path build, const std::filesystem::path& work, JointOptions options, std::vector<Search> searches,
                         Rivals rivals)
    : build_(std::move(build)),
      scratch_(work / "joint"),
      traces_(work / "traces"),
      options_(std::move(options)),
      searches_(std::move(searches)),
      rivals_(std::move(rivals)) {}

base::Status JointSearch::run(const Found& found) {
  found_ = found;
  load();
  std::error_code ignored;
  std::filesystem::create_directories(traces_, ignored);
  std::filesystem::create_directories(scratch_, ignored);
  std::vector<Job> jobs(options_.jobs);
  for (unsigned number = 0; number < options_.jobs; ++number) {
    jobs[number].number = number;
    start_batch(jobs[number]);
  }
  pool_.run();
  save();
  std::filesystem::remove_all(scratch_, ignored);
  return status_;
}

// --- what to run ---

bool JointSearch::is_wanted(const Search& search) const {
  return search.cpu_seconds < options_.cpu_seconds_max && is_hard(search) && search.failures < kFailuresWanted;
}

// A scenario gets more time if more of its bugs are missing, and a little while it has hard ones whose rate is not measured yet.
double JointSearch::weight_of(const Strategy& strategy) const {
  double missing = 0;
  for (const Search& one : searches_) {
    if (is_wanted(one) && (strategy.scenario.empty() || one.scenario == strategy.scenario)) missing += one.first ? kFoundBugWeight : 1;
  }
  const bool is_sweep = strategy.name == "sweep";
  if (options_.uses_only_sweep ? !is_sweep : is_sweep && cpu_seconds_ < kSweepAfterCpuSeconds) return 0;
  if (strategy.is_of_properties) return 0;
  if (strategy.scenario.empty()) return strategy.weight * std::min(missing, 1.0);
  return kJointScenarioWeight * std::sqrt(missing) * share_of_scenario(strategy);
}

// A strategy that begins late must not get all the time until it has caught up with the others.
void JointSearch::join_late(const Strategy& strategy) {
  std::optional<double> lowest;
  for (const auto& [other, its] : progress_) {
    if (its.used_seeds > 0 && weight_of(*other) > 0) lowest = std::min(lowest.value_or(its.place), its.place);
  }
  progress_[&strategy].place = lowest.value_or(0);
}

Isolation::Switches JointSearch::choose_switches() {
  Isolation::Switches wanted;
  for (unsigned number = 1; number <= searches_.size(); ++number) {
    if (is_wanted(searches_[number - 1])) wanted.push_back(number);
  }
  // A missing bug has priority over a rival that was found. Among the others, each batch has another order.
  const auto rank = [this](unsigned number) { return std::pair(searches_[number - 1].first.has_value(), base::mix64(batches_, number)); };
  std::ranges::sort(wanted, {}, rank);
  Isolation::Switches on;
  for (const unsigned number : wanted) {
    if (std::ranges::none_of(on, [&](unsigned other) { return rivals_.contains(ordered_pair(number, other)); })) on.push_back(number);
  }
  return on;
}

void JointSearch::execute(Job& job, const Isolation::Switches& on, const std::string& command, Then then) {
  std::string switches;
  for (const unsigned number : on) switches.append(switches.empty() ? "" : ",").append(std::to_string(number));
  const std::filesystem::path output = scratch_ / ("output-" + std::to_string(job.number));
  pool_.add("export LOCKSTEP_MUTANT=" + switches + "; " + command + " >" + runs::shell_word(output.string()) + " 2>/dev/null",
            [this, &job, output, next = std::move(then)](const ProcessPool::Result& result) {
              cpu_seconds_ += result.cpu_seconds;
              // A scenario with many bugs must not be starved by their isolation. That of a test program costs more than its batch.
              if (!job.isolation || job.strategy->scenario.empty()) progress_[job.strategy].place += result.cpu_seconds / job.weight;
              next(result, io::real::read_file(output).value_or(""));
            });
}

// --- batches ---

void JointSearch::start_batch(Job& job) {
  job = {job.number};
  const std::uint64_t all_seeds = options_.seeds.last - options_.seeds.first + 1;
  for (const Strategy& strategy : kStrategies) {
    if (weight_of(strategy) == 0 || progress_[&strategy].used_seeds >= all_seeds) continue;
    if (job.strategy == nullptr || progress_[&strategy].place < progress_[job.strategy].place) job.strategy = &strategy;
  }
  if (job.strategy == nullptr) return;
  const Strategy& strategy = *job.strategy;
  Progress& progress = progress_[&strategy];
  if (progress.used_seeds == 0 && strategy.name == "sweep") join_late(strategy);
  ++batches_;
  job.weight = weight_of(strategy);
  progress.place += kBatchStartSeconds / job.weight;
  job.on = choose_switches();
  job.seed = options_.seeds.first + progress.used_seeds;
  const std::uint64_t count = std::min(strategy.name == "sweep" ? kSweepBatchSeeds : kJointBatchSeeds, all_seeds - progress.used_seeds);
  progress.used_seeds += count;

  const std::string program = runs::shell_word((build_ / strategy.program).string());
  std::string command;
  if (strategy.scenario.empty()) {
    command = "ulimit -t 10; program=" + program + " seed=" + std::to_string(job.seed) + " seconds=1; " + std::string(strategy.command);
    job.replay = command;
  } else {
    command = program + " sim " + std::string(strategy.command) + std::string(kShortHangLimit) + " --stop-at-failure --json --seeds " +
              std::to_string(job.seed) + ".." + std::to_string(job.seed + count - 1) + " --traces " +
              runs::shell_word((scratch_ / std::to_string(job.number)).string());
  }
  execute(job, job.on, command,
          [this, &job](const ProcessPool::Result& result, const std::string& output) { on_batch_end(job, result, output); });
}

void JointSearch::on_batch_end(Job& job, const ProcessPool::Result& result, const std::string& output) {
  nlohmann::json summary = nlohmann::json::parse(output, nullptr, false);
  if (!summary.is_object()) summary = nlohmann::json::object();  // a test program
  for (const unsigned number : job.on) {
    Search& search = searches_[number - 1];
    search.runs += summary.value("runs", std::uint64_t{1});
    search.cpu_seconds += result.cpu_seconds;
    search.simulated_seconds += summary.value("simulated_seconds", 0.0);
  }
  save();
  if (result.has_succeeded) return start_batch(job);
  if (job.strategy->scenario.empty()) return begin_isolation(job, std::string(job.strategy->name));
  if (!summary.contains("failures") || summary["failures"].empty()) {
    status_ = base::fail(base::Code::invalid, "the simulator cannot run " + key_of(*job.strategy) + " in " + build_.string());
    progress_[job.strategy].used_seeds = UINT64_MAX;
    return start_batch(job);
  }
  const nlohmann::json& failure = summary["failures"].front();
  job.seed = failure.value("seed", job.seed);
  job.trace = failure.value("trace", "");
  job.replay = runs::shell_word((build_ / job.strategy->program).string()) + " replay --json " + runs::shell_word(job.trace.string()) +
               std::string(kShortHangLimit);
  begin_isolation(job, failure.value("oracle", ""));
}

// --- failures ---

void JointSearch::replay(Job& job, const Isolation::Switches& on, std::function<void(const std::optional<std::string>&)> then) {
  execute(job, on, job.replay, [&job, next = std::move(then)](const ProcessPool::Result& result, const std::string& output) {
    const nlohmann::json report = nlohmann::json::parse(output, nullptr, false);
    if (result.has_succeeded) next(std::nullopt);
    else next(report.is_object() ? report.value("oracle", "") : std::string(job.strategy->name));
  });
}

void JointSearch::begin_isolation(Job& job, const std::string& oracle) {
  Isolation::Switches likely;
  std::ranges::copy_if(job.on, std::back_inserter(likely), [&](unsigned number) { return searches_[number - 1].oracle == oracle; });
  job.isolation.emplace(job.on, oracle, std::move(likely), job.passes_without_bugs);
  continue_isolation(job);
}

void JointSearch::continue_isolation(Job& job) {
  ASSERT(job.isolation.has_value());
  Isolation& isolation = *job.isolation;
  if (const std::optional<Isolation::Switches> on = isolation.next()) {
    return replay(job, *on, [this, &job, &isolation](const std::optional<std::string>& oracle) {
      isolation.on_result(oracle);
      continue_isolation(job);
    });
  }
  on_isolated(job, isolation);
  // The same run may fail with another bug too.
  const Isolation::Switches& guilty = isolation.failing();
  std::erase_if(job.on, [&](unsigned number) { return std::ranges::count(guilty, number) > 0 || !is_wanted(searches_[number - 1]); });
  if (guilty.empty() || job.on.empty()) return start_batch(job);
  replay(job, job.on,
         [this, &job](const std::optional<std::string>& oracle) { oracle ? begin_isolation(job, *oracle) : start_batch(job); });
}

void JointSearch::on_isolated(Job& job, const Isolation& isolation) {
  const Isolation::Switches& guilty = isolation.failing();
  if (guilty.empty()) {
    keep_trace(job, "without-bugs-" + std::to_string(job.seed));
    std::ofstream(traces_ / "without-bugs.log", std::ios::app) << job.replay << "\n";
    status_ = base::fail(base::Code::invalid, "a run fails without any bug; without-bugs.log and its trace are in " + traces_.string());
    base::println(stderr, "lockstep: {}", status_.error().detail);  // now, because the search may last for hours
    return;
  }
  if (guilty.size() > 1) {
    rivals_.insert(ordered_pair(guilty[0], guilty[1]));
    return;
  }
  job.passes_without_bugs = true;
  Search& search = searches_[guilty.front() - 1];
  ++search.failures;
  const Sighting sighting{
      isolation.oracle(), job.seed, search.cpu_seconds, search.simulated_seconds, search.runs, std::string(job.strategy->name),
      cpu_seconds_};
  if (!search.found && sighting.oracle == search.oracle) search.found = sighting;
  if (search.first) return;
  search.first = sighting;
  keep_trace(job, search.bug);
  found_(search);
}

void JointSearch::keep_trace(const Job& job, const std::string& name) const {
  std::error_code ignored;  // a test program has no trace
  std::filesystem::copy_file(job.trace, traces_ / (name + ".trace.json"), std::filesystem::copy_options::overwrite_existing, ignored);
}

// --- the state file: a line for each search, and one for the rest ---

void JointSearch::load() {
  std::ifstream lines(options_.state_file);
  for (std::string line; std::getline(lines, line);) {
    if (const std::optional<Search> saved = from_line(line)) {
      const auto is_same = [&saved](const Search& one) { return one.bug == saved->bug && one.patch == saved->patch; };
      if (const auto search = std::ranges::find_if(searches_, is_same); search != searches_.end()) {
        const std::string from = search->from;
        *search = *saved;
        search->from = from;
      }
      continue;
    }
    const nlohmann::json state = nlohmann::json::parse(line, nullptr, false);
    if (!state.is_object()) continue;
    cpu_seconds_ = state.value("cpu_seconds", 0.0);
    for (const Strategy& strategy : kStrategies) {
      const nlohmann::json saved = state.value(key_of(strategy), nlohmann::json::object());
      progress_[&strategy] = {saved.value("used_seeds", std::uint64_t{0}), saved.value("place", 0.0)};
    }
  }
}

void JointSearch::save() const {
  if (options_.state_file.empty()) return;
  nlohmann::json state{{"cpu_seconds", cpu_seconds_}};
  for (const auto& [strategy, progress] : progress_)
    state[key_of(*strategy)] = {{"used_seeds", progress.used_seeds}, {"place", progress.place}};
  std::string lines = state.dump() + "\n";
  for (const Search& search : searches_) lines += to_line(search) + "\n";
  // After a failure the search goes on, and a later one continues from an older state.
  if (const base::Status saved = io::real::replace_file(options_.state_file, lines); !saved) {
    base::println(stderr, "lockstep: warning: {}", saved.error().detail);
  }
}

}  // namespace lockstep
