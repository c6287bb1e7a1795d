#include "apps/lockstep/mutation/switch_search.h"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <sstream>
#include <system_error>
#include <utility>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/mutation/planted_bugs.h"
#include "core/base/format.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

namespace fs = std::filesystem;

constexpr double kFirstSurveySecondsPerWeight = 0.5;
constexpr std::size_t kSurveyLimitsMax = 10;  // all surveys together may take this many times the limit of one suspect
constexpr int kRunCpuSecondsMax = 30;         // also catches a hang, because a simulation never sleeps

bool applies_to(const Strategy& strategy, std::string_view scenario) {
  return scenario.empty() || (strategy.scenario.empty() && !strategy.is_of_properties) || strategy.scenario == scenario;
}

std::set<unsigned> switches_in(const std::string& line) {
  std::istringstream words(line);
  return {std::istream_iterator<unsigned>(words), {}};
}

std::string word_of(const fs::path& path) { return runs::shell_word(path.string()); }

}  // namespace

std::set<std::string> programs_for(const std::set<std::string>& scenarios) {
  std::set<std::string> programs;
  for (const Strategy& strategy : kStrategies) {
    if (std::ranges::any_of(scenarios, [&](const std::string& one) { return applies_to(strategy, one); }))
      programs.emplace(strategy.program);
  }
  return programs;
}

SwitchSearch::SwitchSearch(fs::path build, const fs::path& work, SearchOptions options)
    : build_(std::move(build)), scratch_(work / "survey"), traces_(work / "traces"), options_(std::move(options)) {}

base::Status SwitchSearch::run(std::vector<Suspect> suspects, const Done& done) {
  const double survey_max = options_.cpu_seconds_max * static_cast<double>(std::min(suspects.size(), kSurveyLimitsMax));
  std::error_code ignored;
  fs::create_directories(traces_, ignored);
  // Less than a tenth is not worth another round.
  for (double seconds = kFirstSurveySecondsPerWeight; !suspects.empty() && survey_cpu_seconds_ < 0.9 * survey_max; seconds *= 2) {
    fs::remove_all(scratch_, ignored);
    fs::create_directories(scratch_, ignored);
    unsigned weights = 0;
    std::vector<const Strategy*> needed;
    for (const Strategy& strategy : kStrategies) {
      const auto needs_it = [&](const Suspect& one) { return applies_to(strategy, one.search.scenario); };
      if (!options_.uses(strategy) || std::ranges::none_of(suspects, needs_it)) continue;
      needed.push_back(&strategy);
      weights += strategy.weight;
    }
    collect_candidates(needed, std::min(seconds, (survey_max - survey_cpu_seconds_) / weights));
    if (std::ranges::none_of(candidates_, [](const Candidate& one) { return !one.digest.empty(); })) break;  // no seed is left
    for (Suspect& suspect : suspects) try_next(suspect, 0, done);
    pool_.run();
    std::erase_if(suspects, [this](const Suspect& one) { return is_over(one); });
  }
  fs::remove_all(scratch_, ignored);
  for (const Suspect& suspect : suspects) done(suspect);
  pool_.run();
  return status_;
}

std::string SwitchSearch::survey_text() const {
  std::map<std::string_view, std::uint64_t> runs;
  for (const auto& [strategy, count] : used_seeds_) runs[strategy->name] += strategy->scenario.empty() ? 0 : count;
  std::string text = "the surveys took " + std::to_string(std::lround(survey_cpu_seconds_)) + " CPU-s; simulated runs:";
  for (const auto& [name, count] : runs) text += count == 0 ? "" : " " + std::string(name) + "=" + std::to_string(count);
  return text + "\n";
}

fs::path SwitchSearch::file_of(const Strategy& strategy, std::string_view suffix) const {
  return scratch_ / (std::to_string(&strategy - kStrategies.data()) + std::string(suffix));
}

void SwitchSearch::collect_candidates(const std::vector<const Strategy*>& strategies, double seconds_per_weight) {
  candidates_.clear();
  for (const Strategy* const strategy : strategies) {
    const auto seconds = static_cast<std::uint64_t>(std::ceil(seconds_per_weight * strategy->weight));
    if (strategy->scenario.empty()) survey_program(*strategy, seconds);
    else survey_simulator(*strategy, seconds);
  }
  pool_.run();
  std::sort(candidates_.begin(), candidates_.end(),
            [](const Candidate& a, const Candidate& b) { return std::pair(a.place, a.strategy) < std::pair(b.place, b.strategy); });
}

void SwitchSearch::survey_program(const Strategy& strategy, std::uint64_t seconds) {
  const std::uint64_t round = used_seeds_[&strategy]++;
  const std::uint64_t seed = options_.seeds.first + 100 * round;
  const std::string command = base::format("{} program={} seed={} seconds={}; {}", strategy.variable, word_of(build_ / strategy.program),
                                           seed, seconds, strategy.command);
  const fs::path log = file_of(strategy, ".log");
  pool_.add("export LOCKSTEP_SURVEY=" + word_of(file_of(strategy, ".survey")) + "; " + command + " >" + word_of(log) + " 2>&1",
            [this, &strategy, command, seed, log](const ProcessPool::Result& result) {
              survey_cpu_seconds_ += result.cpu_seconds;
              if (!result.has_succeeded) return on_survey_failed(log);
              candidates_.push_back(
                  {&strategy, command, seed, {}, 0, switches_in(io::real::read_file(file_of(strategy, ".survey")).value_or(""))});
            });
}

void SwitchSearch::survey_simulator(const Strategy& strategy, std::uint64_t seconds) {
  const std::uint64_t first = options_.seeds.first + used_seeds_[&strategy];
  if (first >= options_.seeds.last) return;
  const std::string program = "env " + std::string(strategy.variable) + " " + word_of(build_ / strategy.program);
  const fs::path log = file_of(strategy, ".log");
  pool_.add("LOCKSTEP_SURVEY=" + word_of(file_of(strategy, ".survey")) + " " + program + " sim " + std::string(strategy.command) + " " +
                options_.simulator_flags + " --seeds " + std::to_string(first) + ".." + std::to_string(options_.seeds.last) +
                " --cpu-limit " + std::to_string(seconds) + " --stop-at-failure --all-traces --json --traces " +
                word_of(file_of(strategy, "")) + " >" + word_of(file_of(strategy, ".json")) + " 2>" + word_of(log),
            [this, &strategy, program, log](const ProcessPool::Result& result) {
              survey_cpu_seconds_ += result.cpu_seconds;
              const auto summary = nlohmann::json::parse(io::real::read_file(file_of(strategy, ".json")).value_or(""), nullptr, false);
              if (!result.has_succeeded) on_survey_failed(log);
              if (summary.is_discarded()) return;
              for (const auto& failure : summary["failures"]) {
                const fs::path trace = failure["trace"].get<std::string>();
                std::error_code ignored;
                fs::copy_file(trace, traces_ / trace.filename(), fs::copy_options::overwrite_existing, ignored);
                ++used_seeds_[&strategy];
              }
              std::istringstream lines(io::real::read_file(file_of(strategy, ".survey")).value_or(""));
              double place = 0;
              for (const auto& run : summary["passed"]) {
                std::string line;
                std::getline(lines, line);
                const std::string command = program + " replay --json " + runs::shell_word(run["trace"].get<std::string>());
                candidates_.push_back({&strategy, command, run["seed"], run["digest"], place, switches_in(line), run["trace"]});
                place += run["cpu_seconds"].get<double>() / strategy.weight;
                ++used_seeds_[&strategy];
              }
            });
}

// The search goes on with the runs that passed.
void SwitchSearch::on_survey_failed(const fs::path& log) {
  std::ofstream(traces_ / "failed-surveys.log", std::ios::app) << io::real::read_file(log).value_or("");
  status_ = base::fail(base::Code::invalid, "a run fails without any bug; failed-surveys.log and the trace are in " + traces_.string());
}

bool SwitchSearch::is_over(const Suspect& suspect) const {
  const Search& search = suspect.search;
  return search.found || (search.first && !options_.waits_for_oracle) || search.cpu_seconds >= options_.cpu_seconds_max;
}

void SwitchSearch::try_next(Suspect& suspect, std::size_t first, const Done& done) {
  if (is_over(suspect)) return done(suspect);
  const auto is_worth_it = [&](const Candidate& one) {
    return one.switches.contains(suspect.number) && applies_to(*one.strategy, suspect.search.scenario);
  };
  const auto next = std::find_if(candidates_.begin() + static_cast<std::ptrdiff_t>(first), candidates_.end(), is_worth_it);
  if (next == candidates_.end()) return;
  const fs::path output = scratch_ / ("switch-" + std::to_string(suspect.number));
  const double limit = kRunCpuSecondsMax + (next->digest.empty() ? 2 * options_.cpu_seconds_max : 0);
  pool_.add(base::format("ulimit -t {}; export LOCKSTEP_MUTANT={}; {} >{} 2>/dev/null", static_cast<std::uint64_t>(limit), suspect.number,
                         next->command, word_of(output)),
            [this, &suspect, &done, next, output](const ProcessPool::Result& result) {
              record_run_result(suspect, *next, result, io::real::read_file(output).value_or(""));
              try_next(suspect, static_cast<std::size_t>(next - candidates_.begin()) + 1, done);
            });
}

void SwitchSearch::record_run_result(Suspect& suspect, const Candidate& candidate, const ProcessPool::Result& result,
                                     const std::string& output) const {
  Search& search = suspect.search;
  auto report = nlohmann::json::parse(output, nullptr, false);
  if (!report.is_object()) report = nlohmann::json::object();  // a test program, or a crash before the run
  ++search.runs;
  search.cpu_seconds += result.cpu_seconds;
  search.simulated_seconds += report.value("simulated_seconds", 0.0);
  suspect.has_changed_a_run = suspect.has_changed_a_run || report.value("digest", "") != candidate.digest;
  if (result.has_succeeded) return;
  const std::string name(candidate.strategy->name);
  const std::string oracle = report.value("oracle", candidate.digest.empty() ? name : "process");
  const Sighting sighting{oracle, candidate.seed, search.cpu_seconds, search.simulated_seconds, search.runs, name};
  if (!search.first) search.first = sighting;
  if (oracle == search.oracle) search.found = sighting;
  std::error_code ignored;
  fs::copy_file(candidate.trace, traces_ / (search.bug + ".trace.json"), fs::copy_options::overwrite_existing, ignored);
}

}  // namespace lockstep
