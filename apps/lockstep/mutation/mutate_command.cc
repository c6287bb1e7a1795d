// lockstep mutate: mutation testing. It generates small random changes (mutants), and counts which tests detect them.
//
// One build of a copy of the tree contains all mutants, each behind a switch (mutations.h). Each mutant is tested by the simulator, up to
// the CPU limit, and by the unit tests of its folder. Results are saved in the work directory, so an interrupted run can resume.
#include <sys/wait.h>
#include <unistd.h>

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

#include "apps/lockstep/commands.h"
#include "apps/lockstep/mutation/mutants.h"
#include "apps/lockstep/mutation/planted_bugs.h"
#include "apps/lockstep/mutation/source_copy.h"
#include "apps/runs/shell_word.h"

namespace lockstep {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

constexpr const char* kSimulator = "apps/lockstep/lockstep";
// Each gets the same share of the CPU time.
constexpr const char* kScenarios[] = {"cluster", "single", "membership", "checks", "discovery"};
// Choose half as many mutants again, because some do not compile.
constexpr std::size_t kSpareShare = 2;
constexpr int kUnitTestSeconds = 300;

// The test programs of the folder, or of its nearest parent that has any. The paths are relative to the build directory.
std::vector<std::string> unit_tests_of(const fs::path& build, const std::string& folder) {
  const Json tests = Json::parse(read_file(build / "meson-info/intro-tests.json"), nullptr, false);
  for (fs::path at = folder; !at.empty(); at = at.parent_path()) {
    std::set<std::string> out;
    for (const Json& test : tests) {
      const Json& command = test["cmd"];
      if (command.size() != 1 || test["suite"].size() != 1 || test["suite"][0] != "lockstep") continue;  // other suites are slow
      const std::string program = fs::relative(command[0].get<std::string>(), build).string();
      if (fs::path(program).parent_path() == at) out.insert(program);
    }
    if (!out.empty()) return {out.begin(), out.end()};
  }
  return {};
}

struct Numbered {
  unsigned number = 0;  // of its switch
  Mutant mutant;
  std::vector<std::string> unit_tests;
};

class MutationRun {
 public:
  MutationRun(const Arguments& arguments)
      : arguments_(arguments), copy_(arguments.source, arguments.work), work_(fs::absolute(arguments.work)) {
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
    examine_all();
    return true;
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
    std::fprintf(stderr, "lockstep: %s; see %s\n", why.c_str(), copy_.log().c_str());
    return false;
  }

  // Drops the mutants that do not compile.
  bool build() {
    for (;;) {
      write_sources();
      std::set<std::string> targets{kSimulator};
      for (const Numbered& one : mutants_) targets.insert(one.unit_tests.begin(), one.unit_tests.end());
      std::string command = "ninja -k 0 -C " + shell_word(copy_.build().string());
      for (const std::string& target : targets) command += " " + target;
      const fs::path log = work_ / "build.log";
      fs::remove(log);
      if (shell(command, log)) return true;
      const std::set<std::string> blamed = places_in(read_file(log));
      const auto is_blamed = [&blamed](const Numbered& one) { return blamed.count(one.mutant.place()) > 0; };
      const auto kept = std::remove_if(mutants_.begin(), mutants_.end(), is_blamed);
      if (kept == mutants_.end()) {
        std::fprintf(stderr, "lockstep: the copy does not build; see %s\n", log.c_str());
        return false;
      }
      std::fprintf(stderr, "%td of %zu mutants do not compile\n", mutants_.end() - kept, mutants_.size());
      mutants_.erase(kept, mutants_.end());
    }
  }

  static std::set<std::string> places_in(const std::string& log) {
    static const std::regex kPlace(R"((?:\.\./)*([\w/]+\.cc:[0-9]+):)");
    std::set<std::string> out;
    for (std::sregex_iterator it(log.begin(), log.end(), kPlace); it != std::sregex_iterator(); ++it) out.insert(it->str(1));
    return out;
  }

  // Unchanged files keep their modification time, so they are not recompiled.
  void write_sources() {
    std::map<std::string, std::vector<Planted>> files;
    for (const std::string& path : written_) files[path];
    for (const Numbered& one : mutants_) files[one.mutant.path].push_back({one.number, one.mutant.mutation});
    for (auto& [path, planted] : files) {
      written_.insert(path);
      const std::string original = read_file(fs::path(arguments_.source) / path);
      write_if_other(copy_.tree() / path, planted.empty() ? original : plant(original, std::move(planted)));
    }
    write_if_other(copy_.tree() / "mutant.h", std::string(mutant_header()));
  }
  static void write_if_other(const fs::path& path, const std::string& text) {
    if (read_file(path) != text) std::ofstream(path, std::ios::binary | std::ios::trunc) << text;
  }

  // Tests each mutant in its own process, --jobs at a time.
  void examine_all() {
    std::map<pid_t, const Numbered*> running;
    const auto await_one = [&] {
      const pid_t ended = ::wait(nullptr);
      const auto found = running.find(ended);
      if (found == running.end()) return;
      take(*found->second);
      running.erase(found);
    };
    for (const Numbered& one : mutants_) {
      if (done_.count(one.mutant.name()) > 0) continue;
      while (running.size() >= arguments_.jobs) await_one();
      const pid_t child = ::fork();
      if (child == 0) {
        std::ofstream(result_of(one)) << to_line(one.mutant.name(), examine(one)) << "\n";
        ::_exit(0);
      }
      if (child > 0) running.emplace(child, &one);
    }
    while (!running.empty()) await_one();
  }

  fs::path result_of(const Numbered& one) const { return work_ / ("mutant-" + std::to_string(one.number) + ".json"); }

  void take(const Numbered& one) {
    std::string line = read_file(result_of(one));
    fs::remove(result_of(one));
    auto done = examined_from_line(line);
    if (!done) return;
    std::ofstream(work_ / "mutants.jsonl", std::ios::app) << line;
    const Examined& found = done->second;
    if (!arguments_.json) {
      std::printf("%s: %s: simulator: %s; unit tests: %s\n", found.place.c_str(), found.what.c_str(),
                  found.simulator.empty() ? "not detected" : found.simulator.c_str(),
                  found.unit_tests.empty() ? "not detected" : found.unit_tests.c_str());
      std::fflush(stdout);
    }
    done_.insert_or_assign(one.mutant.name(), found);
  }

  Examined examine(const Numbered& one) const {
    ::setenv("LOCKSTEP_MUTANT", std::to_string(one.number).c_str(), 1);
    Examined out{one.mutant.place(), one.mutant.folder(), one.mutant.mutation.what, one.mutant.mutation.code, {}, 0, {}};
    const fs::path directory = work_ / ("mutant-" + std::to_string(one.number));
    fs::create_directories(directory);
    for (const char* const scenario : kScenarios) {
      if (out.simulator.empty()) simulate(scenario, directory, out);
    }
    for (const std::string& program : one.unit_tests) {
      if (out.unit_tests.empty()) out.unit_tests = test(program, directory);
    }
    std::error_code error;
    fs::remove_all(directory, error);
    return out;
  }

  void simulate(const std::string& scenario, const fs::path& directory, Examined& out) const {
    const std::uint64_t seconds = std::max<std::uint64_t>(1, arguments_.cpu_seconds_max / std::size(kScenarios));
    const std::uint64_t first = arguments_.seeds.first * 100'000 + 1;
    const fs::path summary = directory / "summary.json";
    const fs::path errors = directory / "errors";
    // A CPU limit also catches hangs, because a simulation never sleeps.
    const std::string command = "ulimit -t " + std::to_string(4 * seconds + 60) + "; " + shell_word((copy_.build() / kSimulator).string()) +
                                " sim --scenario " + scenario + " --seeds " + std::to_string(first) + ".." +
                                std::to_string(first + 99'999) + " --jobs 1 --stop-at-failure --cpu-limit " + std::to_string(seconds) +
                                " --json --traces " + shell_word(directory.string()) + " >" + shell_word(summary.string()) + " 2>" +
                                shell_word(errors.string());
    static_cast<void>(std::system(command.c_str()));
    const Json json = Json::parse(read_file(summary), nullptr, false);
    if (json.is_discarded()) {  // the simulator did not finish
      out.simulator = "no answer (" + scenario + ")";
      return;
    }
    out.cpu_seconds += json["cpu_seconds"].get<double>();
    if (!json["failures"].empty()) out.simulator = json["failures"][0]["oracle"].get<std::string>() + " (" + scenario + ")";
    else if (json["nondeterministic"] != 0) out.simulator = "determinism (" + scenario + ")";
  }

  std::string test(const std::string& program, const fs::path& directory) const {
    const fs::path output = directory / "output";
    const char* const flags = program.ends_with("_test") ? " --abort-after=1" : "";  // others are not doctest's
    const std::string command = "cd " + shell_word(directory.string()) + " && ulimit -t " + std::to_string(kUnitTestSeconds) + " && " +
                                shell_word((copy_.build() / program).string()) + flags + " >" + shell_word(output.string()) + " 2>&1";
    if (std::system(command.c_str()) == 0) return {};
    const std::string failed = failed_test(read_file(output));
    return failed.empty() ? fs::path(program).filename().string() : failed;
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
    std::printf("%s\n", rows.dump(1).c_str());
  } else {
    std::printf("\n%s", survey(results).c_str());
  }
  const bool is_all_found =
      std::none_of(results.begin(), results.end(), [](const Examined& one) { return one.simulator.empty() && one.unit_tests.empty(); });
  return is_all_found ? 0 : 1;
}

}  // namespace lockstep
