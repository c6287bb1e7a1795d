#include "apps/lib/runs/campaign/blind_spots.h"

#include <algorithm>

#include "apps/lib/runs/campaign/summary.h"
#include "sim/exemptions.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

std::string feature_pair(const std::string& one, const std::string& other) { return std::min(one, other) + "+" + std::max(one, other); }

}  // namespace

void count_blind_spots(const sim::Outcome& outcome, Results& results) {
  for (const sim::ExemptionInfo& info : sim::all_exemptions()) {
    if (info.is_counted) results.exemptions.try_emplace(std::string(info.name), 0);
  }
  for (const std::string& name : outcome.exemptions) ++results.exemptions[name];

  for (const auto& [name, has_run] : outcome.features) {
    results.features[name] += has_run ? 1 : 0;
    for (const auto& [other, has_other_run] : outcome.features) {
      if (has_run && has_other_run && name < other) ++results.feature_pairs[feature_pair(name, other)];
    }
  }
}

std::vector<ExemptionTotal> exemption_totals(const Results& totals) {
  std::vector<ExemptionTotal> all;
  Counts remaining = totals.exemptions;
  for (const sim::ExemptionInfo& info : sim::all_exemptions()) {
    all.push_back({std::string(info.name), std::nullopt, std::string(info.reason)});
    if (const auto counted = remaining.extract(all.back().name)) all.back().runs = counted.mapped();
  }
  for (const auto& [name, runs] : remaining) all.push_back({name, runs, {}});
  std::stable_sort(all.begin(), all.end(), [](const ExemptionTotal& a, const ExemptionTotal& b) { return a.runs > b.runs; });
  return all;
}

std::string never_ran_with(const Results& totals, const std::string& feature) {
  if (totals.features.at(feature) == 0) return {};
  std::string names;
  for (const auto& [other, runs] : totals.features) {
    if (runs == 0 || other == feature || totals.feature_pairs.contains(feature_pair(feature, other))) continue;
    names.append(names.empty() ? "" : ", ").append(other);
  }
  return names;
}

std::string blind_spots_text(const Results& totals) {
  std::string exemptions;
  for (const ExemptionTotal& one : exemption_totals(totals)) {
    if (one.runs.value_or(0) > 0) exemptions += "  " + one.name + " (" + count_text(*one.runs, "run") + "): " + one.reason + "\n";
  }

  std::string unused;
  std::string pairs;
  for (const auto& [name, runs] : totals.features) {
    if (runs == 0) unused.append(unused.empty() ? "" : ", ").append(name);
    const std::string others = never_ran_with(totals, name);
    if (!others.empty()) pairs.append("  ").append(name).append(": ").append(others).append("\n");
  }

  std::string text;
  if (!exemptions.empty()) text += "exemptions that applied:\n" + exemptions;
  if (!unused.empty()) text += "features that never ran: " + unused + "\n";
  if (!pairs.empty()) text += "features that never ran together:\n" + pairs;
  return text;
}

}  // namespace runs::campaign
