// lockstep mutate: mutation testing. It generates small random changes (mutants), and counts which tests detect them.
//
// One build of a copy of the tree contains all mutants, each behind a switch (mutations.h). Each mutant is tested by the deterministic
// search (switch_search.h), and then by the unit tests of its folder. Results are saved in the work directory, so an interrupted run can resume.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/mutation/mutants.h"
#include "apps/lockstep/mutation/planted_bugs.h"
#include "apps/lockstep/mutation/source_copy.h"
#include "apps/lockstep/mutation/switch_search.h"
#include "core/base/format.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

// Choose half as many mutants again, because some do not compile.
constexpr std::size_t kSpareShare = 2;
constexpr int kUnitTestSeconds = 300;

bool is_run_by_search(std::string_view program) {
  return std::ranges::any_of(kStrategies, [program](const Strategy& one) { return one.program == program && !one.is_of_properties; });
}

// The test programs of the folder, or of its nearest parent that has any. The paths are relative to the build directory.
std::vector<std::string> nearest_tests_of(const fs::path& build, const std::string& folder) {
  const Json tests = Json::parse(io::real::read_file(build / "meson-info/intro-tests.json").value_or(""), nullptr, false);
  for (fs::path at = folder; !at.empty(); at = at.parent_path()) {
    std::set<std::string> out;
    for (const Json& test : tests) {
      const Json& command = test["cmd"];
      if (command.size() != 1 || test["suite"].size() != 1 || test["suite"][0] != "lockstep") continue;  // other suites are slow
      const std::string program = fs::relative(command[0].get<std::string>(), build).string();
      if (fs::path(program).parent_path() == at && !is_run_by_search(program)) out.insert(program);
    }
    if (!out.empty()) return {out.begin(), out.end()};
  }
  return {};
}

// The tests of core/node that need a whole member use one of its two applications.
std::vector<std::string> unit_tests_of(const fs::path& build, const std::string& folder) {
  std::vector<std::string> tests = nearest_tests_of(build, folder);
  if (!folder.starts_with("core/node")) return tests;
  for (const char* const application : {"property_tests/properties/node", "core/service", "core/etcd"}) {
    const std::vector<std::string> more = nearest_tests_of(build, application);
    tests.insert(tests.end(), more.begin(), more.end());
  }
  return tests;
}

struct Numbered {
  unsigned number = 0;  // the number of its switch
  Mutant mutant;
  std::vector<std::string> unit_tests;
};

class MutationRun {
 public:
  MutationRun(const Arguments& arguments)
      : arguments_(arguments), copy_(arguments.source, arguments.work, "-Ddassert=true"), work_(fs::absolute(arguments.work)) {
    std::ifstream lines(work_ / "mutants.jsonl");
    for (std::string line; std::getline(lines, line);) {
      if (auto done = examined_from_line(line)) done_.insert(std::move(*done));
    }
  }

  // Returns false after printing an error.
  bool run() {
    if (!copy_.refresh()) return refuse("the tree cannot be copied or configured");
    const std::vector<std::string> paths = arguments_.files.empty() ? std::vector<std::string>{"core", "storage"} : arguments_.files;
    const std::size_t spare = arguments_.count / kSpareShare + 1;
    for (Mutant& mutant : choose_mutants(copy_.tree(), paths, arguments_.count + spare, arguments_.seeds.first)) {
      std::vector<std::string> tests = unit_tests_of(copy_.build(), mutant.folder());
      mutants_.push_back({static_cast<unsigned>(mutants_.size() + 1), std::move(mutant), std::move(tests)});
    }
    if (mutants_.empty()) return refuse("no mutant can be generated from these paths");
    if (!build()) return false;
    if (mutants_.size() > arguments_.count) mutants_.resize(arguments_.count);
    return check_unit_tests() && examine_all();
  }

  std::vector<Examined> results() const {
    std::vector<Examined> out;
    for (const Numbered& one : mutants_) {
      if (const auto done = done_.find(one.mutant.name()); done != done_.end()) out.push_back(done->second);
    }
    return out;
  }

 private:
  bool refuse(const std::string& why) const {
    base::println(stderr, "lockstep: {}; see {}", why, copy_.log().string());
    return false;
  }

  // Drops the mutants that do not compile.
  bool build() {
    for (;;) {
      if (const base::Status written = write_sources(); !written) {
        base::println(stderr, "lockstep: {}", written.error().detail);
        return false;
      }
      std::set<std::string> targets = programs_for({""});
      for (const Numbered& one : mutants_) targets.insert(one.unit_tests.begin(), one.unit_tests.end());
      const fs::path log = work_ / "build.log";
      if (copy_.compile(targets, log)) return true;
      const std::set<std::string> blamed = places_in(io::real::read_file(log).value_or(""));
      const auto is_blamed = [&blamed](const Numbered& one) { return blamed.contains(one.mutant.place()); };
      const auto kept = std::remove_if(mutants_.begin(), mutants_.end(), is_blamed);
      if (kept == mutants_.end()) {
        base::println(stderr, "lockstep: the copy does not build; see {}", log.string());
        return false;
      }
      base::println(stderr, "{} of {} mutants do not compile", mutants_.end() - kept, mutants_.size());
      mutants_.erase(kept, mutants_.end());
    }
  }

  static std::set<std::string> places_in(const std::string& log) {
    static const std::regex kPlace(R"((?:\.\./)*([\w/]+\.cc:[0-9]+):)");
    std::set<std::string> out;
    for (std::sregex_iterator it(log.begin(), log.end(), kPlace); it != std::sregex_iterator(); ++it) out.insert(it->str(1));
    return out;
  }

  base::Status write_sources() {
    std::map<std::string, std::vector<Planted>> files;
    for (const std::string& path : written_) files[path];
    for (const Numbered& one : mutants_) files[one.mutant.path].push_back({one.number, one.mutant.mutation});
    for (auto& [path, planted] : files) {
      written_.insert(path);
      const base::Result<std::string> original = io::real::read_file(fs::path(arguments_.source) / path);
      if (!original) return base::fail(original.error());
      if (base::Status written = copy_.write(path, planted.empty() ? *original : plant(*original, std::move(planted))); !written)
        return written;
    }
    return copy_.write("mutant.h", mutant_header());
  }

  // A test that fails by itself would seem to detect every mutant.
  bool check_unit_tests() const {
    std::set<std::string> programs;
    for (const Numbered& one : mutants_) {
      if (!done_.contains(one.mutant.name())) programs.insert(one.unit_tests.begin(), one.unit_tests.end());
    }
    ProcessPool pool(arguments_.jobs);
    bool have_passed = true;
    for (const std::string& program : programs) {
      const fs::path directory = work_ / "without-mutants" / fs::path(program).filename();
      pool.add(unit_test_command(program, 0, directory), [&have_passed, &program, directory](const ProcessPool::Result& ended) {
        if (ended.has_succeeded) return;
        have_passed = false;
        base::println(stderr, "lockstep: {} fails without any mutant; see {}", program, (directory / "output").string());
      });
    }
    pool.run();
    return have_passed;
  }

  // Creates the directory, in which the command leaves the file `output`. Mutant 0 is the original code.
  std::string unit_test_command(const std::string& program, unsigned mutant, const fs::path& directory) const {
    std::error_code ignored;
    fs::create_directories(directory, ignored);
    const char* const flags = program.ends_with("_test") ? " --abort-after=1" : "";  // others are not doctest's
    return base::format("cd {} && ulimit -t {} && LOCKSTEP_MUTANT={} {}{} >output 2>&1", runs::shell_word(directory.string()),
                        kUnitTestSeconds, mutant, runs::shell_word((copy_.build() / program).string()), flags);
  }

  bool examine_all() {
    std::vector<Suspect> suspects;
    for (const Numbered& one : mutants_) {
      if (done_.contains(one.mutant.name())) continue;
      suspects.emplace_back().number = one.number;
      suspects.back().search.bug = "mutant-" + std::to_string(one.number);
    }
    const std::uint64_t first = arguments_.seeds.first * 100'000 + 1;
    SwitchSearch search(copy_.build(), work_, {{first, first + 99'999}, static_cast<double>(arguments_.cpu_seconds_max), arguments_.jobs});
    const base::Status searched = search.run(suspects, [&](const Suspect& suspect) {
      const Numbered& one = *std::ranges::find_if(mutants_, [&](const Numbered& any) { return any.number == suspect.number; });
      test(search.pool(), one, examined(one, suspect), 0);
    });
    base::print(stderr, "{}", search.survey_text());
    if (!searched) base::println(stderr, "lockstep: {}", searched.error().detail);
    return searched.has_value();
  }

  static Examined examined(const Numbered& one, const Suspect& suspect) {
    const Search& search = suspect.search;
    Examined out{one.mutant.place(), one.mutant.folder(), one.mutant.mutation.what, one.mutant.mutation.code, {}, search.cpu_seconds, {}};
    if (search.first) out.simulator = search.first->oracle + " (" + search.first->strategy + ")";
    else out.survivor = search.runs == 0 ? "needs a situation" : suspect.has_changed_a_run ? "needs an oracle" : "equivalent";
    return out;
  }

  // If the search missed the mutant, runs its unit tests from the one at `index` on, until one fails.
  void test(ProcessPool& pool, const Numbered& one, Examined result, std::size_t index) {
    const fs::path directory = work_ / ("mutant-" + std::to_string(one.number));
    std::error_code ignored;
    fs::remove_all(directory, ignored);
    if (!result.simulator.empty() || !result.unit_tests.empty() || index == one.unit_tests.size()) return save(one, result);
    const std::string& program = one.unit_tests[index];
    pool.add(unit_test_command(program, one.number, directory),
             [this, &pool, &one, &program, result, index, directory](const ProcessPool::Result& ended) mutable {
               const std::string failed = failed_test(io::real::read_file(directory / "output").value_or(""));
               if (!ended.has_succeeded) result.unit_tests = failed.empty() ? fs::path(program).filename().string() : failed;
               if (!ended.has_succeeded && result.survivor == "equivalent") result.survivor = "needs an oracle";
               test(pool, one, result, index + 1);
             });
  }

  void save(const Numbered& one, const Examined& result) {
    std::ofstream(work_ / "mutants.jsonl", std::ios::app) << to_line(one.mutant.name(), result) << "\n";
    done_.insert_or_assign(one.mutant.name(), result);
    if (arguments_.json) return;
    base::println("{}: {}: search: {}; unit tests: {}", result.place, result.what,
                  result.simulator.empty() ? result.survivor : result.simulator,
                  result.unit_tests.empty() ? (result.simulator.empty() ? "not detected" : "not run") : result.unit_tests.c_str());
    std::fflush(stdout);
  }

  const Arguments& arguments_;
  const SourceCopy copy_;
  const fs::path work_;
  std::map<std::string, Examined> done_;  // by name
  std::vector<Numbered> mutants_;
  std::set<std::string> written_;
};

}  // namespace

int run_mutate(const Arguments& arguments) {
  MutationRun mutation_run(arguments);
  if (!mutation_run.run()) return 2;
  const std::vector<Examined> results = mutation_run.results();
  if (arguments.json) {
    Json rows = Json::array();
    for (const Examined& one : results) rows.push_back(Json::parse(to_line(one.place, one)));
    base::println("{}", rows.dump(1));
  } else {
    base::print("\n{}", survey(results));
  }
  const bool is_all_found =
      std::ranges::none_of(results, [](const Examined& one) { return one.simulator.empty() && one.unit_tests.empty(); });
  return is_all_found ? 0 : 1;
}

}  // namespace lockstep
