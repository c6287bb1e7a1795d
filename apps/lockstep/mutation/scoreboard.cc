#include "apps/lockstep/mutation/scoreboard.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "core/base/format.h"

namespace lockstep {

namespace {

using Json = nlohmann::ordered_json;

constexpr double kInVain = std::numeric_limits<double>::infinity();

Json to_json(const std::optional<Sighting>& sighting) {
  if (!sighting) return nullptr;
  return {{"oracle", sighting->oracle},
          {"seed", sighting->seed},
          {"cpu_seconds", sighting->cpu_seconds},
          {"simulated_seconds", sighting->simulated_seconds},
          {"runs", sighting->runs},
          {"strategy", sighting->strategy},
          {"joint_cpu_seconds", sighting->joint_cpu_seconds}};
}

std::optional<Sighting> sighting_of(const Json& json) {
  if (!json.is_object()) return std::nullopt;
  return Sighting{json.value("oracle", ""),
                  json.value("seed", std::uint64_t{0}),
                  json.value("cpu_seconds", 0.0),
                  json.value("simulated_seconds", 0.0),
                  json.value("runs", std::uint64_t{0}),
                  json.value("strategy", ""),
                  json.value("joint_cpu_seconds", 0.0)};
}

// Formats the number with `digits` decimal places.
std::string number_text(double number, int digits) {
  if (number == kInVain) return "-";
  const double least = std::pow(10.0, -digits);
  if (number < least / 2) return base::format("< {:.{}f}", least / 2, digits + 1);
  return base::format("{:.{}f}", number, digits);
}

// The lower one of two.
double median_of(std::vector<double> numbers) {
  std::sort(numbers.begin(), numbers.end());
  return numbers[(numbers.size() - 1) / 2];
}

std::string row_of(const std::vector<const Search*>& searches) {
  const Search& one = *searches.front();
  const std::string head = "| " + one.bug + " | " + one.from + " | " + one.scenario + " | " + one.oracle + " | ";
  std::vector<double> costs;
  std::set<std::string> finders;
  std::size_t found = 0;
  for (const Search* const search : searches) {
    if (!search->trouble.empty()) return head + search->trouble + " | | | |\n";
    costs.push_back(search->first ? search->first->cpu_seconds : kInVain);
    if (!search->first) continue;
    ++found;
    const Sighting& first = *search->first;
    finders.insert(first.strategy + (first.oracle == search->oracle || first.oracle == first.strategy ? "" : " (" + first.oracle + ")"));
  }
  std::string names;
  for (const std::string& finder : finders) names += (names.empty() ? "" : ", ") + finder;
  return head + std::to_string(found) + " of " + std::to_string(searches.size()) + " | " + number_text(median_of(costs), 1) + " | " +
         number_text(*std::max_element(costs.begin(), costs.end()), 1) + " | " + names + " |\n";
}

}  // namespace

std::string to_line(const Search& search) {
  const Json json{{"bug", search.bug},
                  {"patch", search.patch},
                  {"scenario", search.scenario},
                  {"oracle", search.oracle},
                  {"base", search.base},
                  {"trouble", search.trouble},
                  {"runs", search.runs},
                  {"cpu_seconds", search.cpu_seconds},
                  {"found", to_json(search.found)},
                  {"first", to_json(search.first)},
                  {"simulated_seconds", search.simulated_seconds},
                  {"failures", search.failures}};
  return json.dump();
}

std::optional<Search> from_line(std::string_view line) {
  const Json json = Json::parse(line, nullptr, false);
  if (!json.is_object() || !json.contains("bug")) return std::nullopt;
  Search search;
  search.bug = json.value("bug", "");
  search.patch = json.value("patch", "");
  search.scenario = json.value("scenario", "");
  search.oracle = json.value("oracle", "");
  search.base = json.value("base", std::uint64_t{0});
  search.trouble = json.value("trouble", "");
  search.runs = json.value("runs", std::uint64_t{0});
  search.cpu_seconds = json.value("cpu_seconds", 0.0);
  search.simulated_seconds = json.value("simulated_seconds", 0.0);
  search.failures = json.value("failures", std::uint64_t{0});
  if (json.contains("found")) search.found = sighting_of(json["found"]);
  if (json.contains("first")) search.first = sighting_of(json["first"]);
  return search;
}

const Search* find(const std::vector<Search>& searches, std::string_view bug, std::string_view patch, std::uint64_t base) {
  const auto found = std::ranges::find_if(
      searches, [&](const Search& one) { return one.bug == bug && one.patch == patch && one.base == base && one.trouble.empty(); });
  return found == searches.end() ? nullptr : &*found;
}

std::string table(const std::vector<Search>& searches) {
  std::map<std::string, std::vector<const Search*>> by_bug;
  for (const Search& search : searches) by_bug[search.bug].push_back(&search);
  std::string out =
      "| planted bug | from | scenario | oracle | found | median CPU-s | max CPU-s | first found by |\n"
      "| --- | --- | --- | --- | --- | --- | --- | --- |\n";
  for (const auto& one : by_bug) out += row_of(one.second);
  std::map<std::string, std::pair<std::size_t, double>> totals;
  for (const Search& search : searches) {
    auto& [count, cpu_seconds] = totals[search.first ? search.first->strategy : "none"];
    ++count;
    cpu_seconds += search.cpu_seconds;
  }
  out += "\n| first found by | searches | their CPU-s |\n| --- | --- | --- |\n";
  for (const auto& [name, total] : totals)
    out += "| " + name + " | " + std::to_string(total.first) + " | " + number_text(total.second, 0) + " |\n";
  return out;
}

bool is_hard(const Search& search) {
  constexpr double kHardCpuSeconds = 120;
  return !search.first || search.cpu_seconds > kHardCpuSeconds * static_cast<double>(search.failures);
}

std::string curve(const std::vector<Search>& searches, double cpu_seconds) {
  std::string out = "| CPU-minutes | bugs found, of " + std::to_string(searches.size()) + " |\n| --- | --- |\n";
  for (double limit = 60;; limit *= 2) {
    const auto is_found = [limit](const Search& one) { return one.first && one.first->joint_cpu_seconds <= limit; };
    out.append("| ").append(number_text(std::min(limit, cpu_seconds) / 60, 0));
    out.append(" | ").append(std::to_string(std::ranges::count_if(searches, is_found))).append(" |\n");
    if (limit >= cpu_seconds) break;
  }

  std::map<std::string, std::pair<std::size_t, std::size_t>> by_strategy;  // all bugs, and the hard ones
  std::multimap<double, const Search*> hard;                               // by failures per CPU-hour
  for (const Search& search : searches) {
    if (is_hard(search)) hard.emplace(static_cast<double>(search.failures) * 3600 / std::max(search.cpu_seconds, 1.0), &search);
    if (!search.first) continue;
    ++by_strategy[search.first->strategy].first;
    by_strategy[search.first->strategy].second += is_hard(search) ? 1U : 0U;
  }
  out += "\n| first found by | bugs | hard ones |\n| --- | --- | --- |\n";
  for (const auto& [name, counts] : by_strategy) {
    out.append("| ")
        .append(name)
        .append(" | ")
        .append(std::to_string(counts.first))
        .append(" | ")
        .append(std::to_string(counts.second))
        .append(" |\n");
  }
  if (!hard.empty()) out += "\n| hard bug | failures | CPU-minutes switched on | failures per CPU-hour |\n| --- | --- | --- | --- |\n";
  for (const auto& [rate, search] : hard) {
    out.append("| ").append(search->bug).append(" | ").append(std::to_string(search->failures));
    out.append(" | ")
        .append(number_text(search->cpu_seconds / 60, 0))
        .append(" | ")
        .append(rate == 0 ? "0" : number_text(rate, 1))
        .append(" |\n");
  }
  return out;
}

}  // namespace lockstep
