// lockstep bugs: measures what it takes to find each planted bug.
//
// One build of a copy of the tree has all patches, each behind a switch (patch_switches.h); production code has no switches. All
// bugs are searched for at once (joint_search.h), unless the question is about each bug's own oracle or fault. With `--bases N` the search
// is made N times, with disjoint seeds, and the results are saved so that an interrupted run can resume.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/mutation/joint_search.h"
#include "apps/lockstep/mutation/mutations.h"
#include "apps/lockstep/mutation/patch_switches.h"
#include "apps/lockstep/mutation/planted_bugs.h"
#include "apps/lockstep/mutation/scoreboard.h"
#include "apps/lockstep/mutation/source_copy.h"
#include "apps/lockstep/mutation/switch_search.h"
#include "core/base/format.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

// The searches that were done before, and those of now.
class Results {
 public:
  explicit Results(fs::path file) : file_(std::move(file)) {
    std::ifstream lines(file_);
    for (std::string line; std::getline(lines, line);) {
      if (std::optional<Search> search = from_line(line)) searches_.push_back(std::move(*search));
    }
  }

  bool has(const Search& search) const { return find(searches_, search.bug, search.patch, search.base) != nullptr; }
  void add(const Search& search) {
    searches_.push_back(search);
    std::ofstream(file_, std::ios::app) << to_line(search) << "\n";
  }
  // Returns the latest result of each wanted search, if it was made with the bug's current patch.
  std::vector<Search> of(const std::vector<Search>& wanted) const {
    std::vector<Search> out;
    for (const Search& one : wanted) {
      const auto last = std::find_if(searches_.rbegin(), searches_.rend(), [&](const Search& done) {
        return done.bug == one.bug && done.patch == one.patch && done.base == one.base;
      });
      if (last == searches_.rend()) continue;
      out.push_back(*last);
      out.back().from = one.from;
    }
    return out;
  }

 private:
  const fs::path file_;
  std::vector<Search> searches_;
};

void print_search_result(const Search& search) {
  base::print("{:36} base {}: ", search.bug, search.base);
  const std::optional<Sighting>& sighting = search.found ? search.found : search.first;
  if (!sighting) base::println("not found in {:.1f} CPU-s, {} runs", search.cpu_seconds, search.runs);
  else
    base::println("found ({}, {}) with seed {} after {:.1f} CPU-s", sighting->strategy, sighting->oracle, sighting->seed,
                  std::max(sighting->cpu_seconds, sighting->joint_cpu_seconds));
  std::fflush(stdout);
}

// Far enough apart that no two searches share a seed.
runs::Seeds seeds_of(std::uint64_t base, const runs::Seeds& given) {
  constexpr std::uint64_t kSeedsOfBase = 100'000;
  return base == 0 ? given : runs::Seeds{base * kSeedsOfBase + 1, (base + 1) * kSeedsOfBase};
}

Search search_for(const Bug& bug, std::uint64_t base) {
  Search search;
  search.bug = bug.name;
  search.patch = bug.hash;
  search.from = bug.from;
  search.scenario = bug.scenario;
  search.oracle = bug.oracle;
  search.base = base;
  return search;
}

// The switch of each bug is its position, counted from 1.
base::Result<JointSearch::Rivals> build_with(const std::vector<Bug>& bugs, const Arguments& arguments, const SourceCopy& copy) {
  if (!copy.refresh()) return base::fail(base::Code::io, "the tree cannot be copied or configured; see " + copy.log().string());
  std::map<std::string, SwitchedFile> files;
  std::set<std::string> scenarios;
  std::string errors;
  for (std::size_t i = 0; i < bugs.size(); ++i) {
    scenarios.insert(bugs[i].scenario);
    const base::Result<std::string> patch = io::real::read_file(bugs[i].patch);
    if (!patch) return base::fail(patch.error());
    for (const auto& [path, hunks] : hunks_of(*patch)) {
      const base::Status added = io::real::read_file(copy.tree() / path).and_then([&](const std::string& source) {
        return files.try_emplace(path, source).first->second.add(static_cast<unsigned>(i + 1), hunks);
      });
      if (!added) errors += "\n  " + bugs[i].name + ", " + path + ": " + added.error().detail;
    }
  }
  if (!errors.empty()) return base::fail(base::Code::invalid, "some bugs cannot be planted:" + errors);
  JointSearch::Rivals rivals;
  for (const auto& [path, file] : files) {
    if (const base::Status written = copy.write(path, file.text()); !written) return base::fail(written.error());
    rivals.merge(file.rivals());
  }
  if (const base::Status written = copy.write("mutant.h", mutant_header()); !written) return base::fail(written.error());
  const fs::path log = fs::absolute(arguments.work) / "build.log";
  std::set<std::string> programs = arguments.only_traces ? std::set<std::string>() : programs_for(scenarios);
  for (const Bug& bug : bugs) {
    if (!bug.trace.empty()) programs.insert(bug.simulator);
  }
  if (copy.compile(programs, log)) return rivals;
  return base::fail(base::Code::invalid, "the copy does not build; see " + log.string());
}

// Returns false if a trace passes with its bug, or fails without it.
bool check_traces(const std::vector<Bug>& bugs, const SourceCopy& copy) {
  bool is_good = true;
  for (std::size_t i = 0; i < bugs.size(); ++i) {
    if (bugs[i].trace.empty()) continue;
    const std::string simulator = bugs[i].variable + " " + runs::shell_word((copy.build() / bugs[i].simulator).string());
    const std::string replay = simulator + " replay " + runs::shell_word((copy.tree() / bugs[i].trace).string());
    if (shell(replay, copy.log()) && !shell("LOCKSTEP_MUTANT=" + std::to_string(i + 1) + " " + replay, copy.log())) continue;
    base::println(stderr, "lockstep: {} must pass without {}, and fail with it", bugs[i].trace, bugs[i].name);
    is_good = false;
  }
  return is_good;
}

base::Status search_one_by_one(const std::vector<Bug>& bugs, std::uint64_t base, const Arguments& arguments, const SourceCopy& copy,
                               Results& results) {
  std::map<std::string, std::vector<Suspect>> by_fault;
  for (std::size_t i = 0; i < bugs.size(); ++i) {
    const Search search = search_for(bugs[i], base);
    if (!results.has(search)) by_fault[arguments.without_fault ? bugs[i].fault : ""].push_back({static_cast<unsigned>(i + 1), search});
  }
  for (const auto& [fault, suspects] : by_fault) {
    SearchOptions options{seeds_of(base, arguments.seeds), static_cast<double>(arguments.cpu_seconds_max), arguments.jobs};
    if (!fault.empty()) options.simulator_flags = "--without " + fault;
    options.waits_for_oracle = true;
    options.uses = [&arguments](const Strategy& one) { return !one.scenario.empty() && (one.name == "sweep") == arguments.guided; };
    SwitchSearch search(copy.build(), fs::absolute(arguments.work), options);
    const base::Status searched = search.run(suspects, [&](const Suspect& suspect) {
      results.add(suspect.search);
      if (!arguments.json) print_search_result(suspect.search);
    });
    if (!searched) return base::fail(searched.error());
    base::print(stderr, "{}", search.survey_text());
  }
  return {};
}

int cannot_search(const base::Error& error) {
  base::println(stderr, "lockstep: {}", error.detail);
  return 2;
}

// What the searches of all bases came to.
struct Searched {
  std::vector<Search> searches;
  std::string tables;
  base::Status status;
};

std::uint64_t first_base(const Arguments& arguments) { return arguments.bases == 0 ? 0 : 1; }

fs::path results_file(const Arguments& arguments, const std::string& name) {
  return fs::path(arguments.work) / ((arguments.guided ? "guided-" : "") + name + ".jsonl");
}

Searched search_each(const std::vector<Bug>& bugs, Arguments arguments, const SourceCopy& copy) {
  if (arguments.seeds.last == arguments.seeds.first) arguments.seeds.last = arguments.seeds.first + 199;
  Results results(arguments.bases > 0 && !arguments.without_fault ? results_file(arguments, "searches") : fs::path("/dev/null"));
  Searched searched;
  std::vector<Search> wanted;
  for (std::uint64_t base = first_base(arguments); base <= arguments.bases && searched.status; ++base) {
    searched.status = search_one_by_one(bugs, base, arguments, copy, results);
    for (const Bug& bug : bugs) wanted.push_back(search_for(bug, base));
  }
  searched.searches = results.of(wanted);
  searched.tables = table(searched.searches) + "\n";
  return searched;
}

Searched search_jointly(const std::vector<Bug>& bugs, const JointSearch::Rivals& rivals, Arguments arguments, const SourceCopy& copy) {
  constexpr std::uint64_t kEnoughSeeds = 1'000'000'000;
  if (arguments.seeds.last == arguments.seeds.first) arguments.seeds.last = arguments.seeds.first + kEnoughSeeds;
  Searched searched;
  for (std::uint64_t base = first_base(arguments); base <= arguments.bases; ++base) {
    JointOptions options{seeds_of(base, arguments.seeds), static_cast<double>(arguments.cpu_seconds_max), arguments.jobs, arguments.guided};
    if (base > 0) options.state_file = results_file(arguments, "joint-" + std::to_string(base));
    std::vector<Search> searches;
    searches.reserve(bugs.size());
    for (const Bug& bug : bugs) searches.push_back(search_for(bug, base));
    JointSearch search(copy.build(), fs::absolute(arguments.work), options, searches, rivals);
    const base::Status status = search.run([&arguments](const Search& found) {
      if (!arguments.json) print_search_result(found);
    });
    if (!status) searched.status = status;
    searched.searches.insert(searched.searches.end(), search.searches().begin(), search.searches().end());
    searched.tables.append(curve(search.searches(), search.cpu_seconds())).append("\n");
  }
  return searched;
}

}  // namespace

int run_bugs(const Arguments& arguments) {
  std::vector<Bug> bugs = find_bugs(arguments.source, arguments.files);
  std::erase_if(
      bugs, [&](const Bug& bug) { return (arguments.without_fault && bug.fault.empty()) || (arguments.only_traces && bug.trace.empty()); });
  if (bugs.empty() || (!arguments.files.empty() && bugs.size() != arguments.files.size())) {
    base::println(stderr, "lockstep: {}/sim/bugs has no such patch{}", arguments.source,
                  arguments.without_fault ? ", or the patch names no fault kind" : "");
    return 2;
  }
  const SourceCopy copy(arguments.source, arguments.work);
  const base::Result<JointSearch::Rivals> rivals = build_with(bugs, arguments, copy);
  if (!rivals) return cannot_search(rivals.error());
  const bool has_good_traces = check_traces(bugs, copy);
  if (arguments.only_traces) return has_good_traces ? 0 : 1;

  const bool needs_oracle = arguments.without_fault || arguments.until_oracle;
  const Searched searched = needs_oracle ? search_each(bugs, arguments, copy) : search_jointly(bugs, *rivals, arguments, copy);
  const std::vector<Search>& done = searched.searches;
  const auto found = std::ranges::count_if(done, [&](const Search& one) { return (needs_oracle ? one.found : one.first).has_value(); });
  if (arguments.json) {
    Json rows = Json::array();
    for (const Search& search : done) rows.push_back(Json::parse(to_line(search)));
    base::println("{}", rows.dump(1));
  } else {
    base::println("{}{} of {} searches found their bug", searched.tables, found, done.size());
  }
  if (!searched.status) return cannot_search(searched.status.error());
  return has_good_traces && static_cast<std::size_t>(found) == (arguments.without_fault ? 0 : done.size()) ? 0 : 1;
}

}  // namespace lockstep
