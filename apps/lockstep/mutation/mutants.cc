#include "apps/lockstep/mutation/mutants.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <system_error>
#include <utility>

#include "apps/lockstep/mutation/planted_bugs.h"
#include "core/base/hash.h"
#include "io/real/whole_file.h"

namespace lockstep {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

bool is_source(const std::string& path) {
  const std::string name = fs::path(path).filename().string();
  const auto has = [&path](std::string_view part) { return path.contains(part); };
  return fs::path(path).extension() == ".cc" && !has("_test.cc") && !has("/testing/") && name.rfind("test_", 0) != 0;
}

std::set<std::string> sources_at(const fs::path& tree, const std::string& path) {
  std::set<std::string> out;
  std::error_code error;
  if (fs::is_regular_file(tree / path, error)) return {path};
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(tree / path, error)) {
    const std::string found = fs::relative(entry.path(), tree).string();
    if (entry.is_regular_file() && is_source(found)) out.insert(found);
  }
  return out;
}

struct Counts {
  std::size_t all = 0;
  std::size_t simulator = 0;
  std::size_t unit_tests = 0;
  std::size_t neither = 0;

  void add(const Examined& one) {
    ++all;
    simulator += one.simulator.empty() ? 0 : 1;
    unit_tests += one.unit_tests.empty() ? 0 : 1;
    neither += one.simulator.empty() && one.unit_tests.empty() ? 1 : 0;
  }
  std::string row(const std::string& title) const {
    return "| " + title + " | " + std::to_string(all) + " | " + std::to_string(simulator) + " | " + std::to_string(unit_tests) + " | " +
           std::to_string(neither) + " |\n";
  }
};

}  // namespace

std::vector<Mutant> choose_mutants(const fs::path& tree, const std::vector<std::string>& paths, std::size_t count, std::uint64_t seed) {
  std::map<std::string, std::vector<std::pair<std::uint64_t, Mutant>>> folders;  // each with a random sort key
  for (const std::string& path : paths) {
    for (const std::string& source : sources_at(tree, path)) {
      for (Mutation& mutation : find_mutations(io::real::read_file(tree / source).value_or(""))) {
        Mutant mutant{source, std::move(mutation)};
        const std::uint64_t chance = base::hash64(mutant.name(), seed);
        folders[mutant.folder()].emplace_back(chance, std::move(mutant));
      }
    }
  }
  for (auto& folder : folders) {
    std::sort(folder.second.begin(), folder.second.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
  }
  std::vector<Mutant> out;
  std::set<std::string> places;
  std::set<std::string> names;
  while (out.size() < count) {
    const std::size_t before = places.size();
    for (auto& folder : folders) {
      while (!folder.second.empty() && out.size() < count) {
        Mutant mutant = std::move(folder.second.back().second);
        folder.second.pop_back();
        // Two mutants with the same name would share one result.
        if (!names.insert(mutant.name()).second || !places.insert(mutant.place()).second) continue;
        out.push_back(std::move(mutant));
        break;
      }
    }
    if (places.size() == before) break;  // there are no more
  }
  return out;
}

std::string failed_test(std::string_view output) {
  constexpr std::string_view kName = "TEST CASE:  ";
  const std::size_t error = output.find("ERROR: ");
  const std::size_t begin = error == std::string_view::npos ? error : output.rfind(kName, error);
  if (begin == std::string_view::npos) return {};
  const std::string_view name = output.substr(begin + kName.size());
  return std::string(name.substr(0, name.find('\n')));
}

std::string to_line(const std::string& name, const Examined& examined) {
  const Json json = {{"name", name},
                     {"place", examined.place},
                     {"folder", examined.folder},
                     {"what", examined.what},
                     {"code", examined.code},
                     {"simulator", examined.simulator},
                     {"cpu_seconds", examined.cpu_seconds},
                     {"unit_tests", examined.unit_tests},
                     {"survivor", examined.survivor}};
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<std::pair<std::string, Examined>> examined_from_line(std::string_view line) {
  const Json json = Json::parse(line, nullptr, false);
  if (!json.is_object()) return std::nullopt;
  for (const char* const key : {"name", "place", "folder", "what", "code", "simulator", "unit_tests"}) {
    if (!json.contains(key) || !json[key].is_string()) return std::nullopt;
  }
  if (!json.contains("cpu_seconds") || !json["cpu_seconds"].is_number()) return std::nullopt;
  return std::pair(json["name"].get<std::string>(), Examined{json["place"], json["folder"], json["what"], json["code"], json["simulator"],
                                                             json["cpu_seconds"], json["unit_tests"], json.value("survivor", "")});
}

std::string survey(std::vector<Examined> all) {
  std::sort(all.begin(), all.end(),
            [](const Examined& a, const Examined& b) { return std::pair(a.folder, a.place) < std::pair(b.folder, b.place); });
  std::map<std::string, Counts> folders;
  Counts total;
  for (const Examined& one : all) {
    folders[one.folder].add(one);
    total.add(one);
  }
  std::string out = "| folder | mutants | found by the search | then by unit tests | by neither |\n| --- | --- | --- | --- | --- |\n";
  for (const auto& folder : folders) out += folder.second.row("`" + folder.first + "`");
  out += total.row("all");
  for (const bool by_neither : {true, false}) {
    std::string list;
    for (const Examined& one : all) {
      if (!one.simulator.empty() || one.unit_tests.empty() != by_neither) continue;
      list += "- " + one.place + ": " + one.what + ", in `" + one.code + "` (" + one.survivor + ")" +
              (by_neither ? "" : ": " + one.unit_tests) + "\n";
    }
    if (!list.empty()) out += std::string(by_neither ? "\nFound by neither:\n\n" : "\nFound by unit tests alone:\n\n") + list;
  }
  return out;
}

}  // namespace lockstep
