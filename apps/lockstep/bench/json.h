// apps/lockstep/bench/json.h: the figures of all loads as JSON.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "apps/lockstep/bench/figures.h"

namespace lockstep {

using Json = nlohmann::ordered_json;

template <typename Figures, std::size_t N>
Json json_of(const FigureColumn<Figures> (&columns)[N], const Figures& figures) {
  Json out;
  for (const FigureColumn<Figures>& column : columns) out[column.name] = figures.*column.field;
  return out;
}

template <typename Figures, std::size_t N>
Json json_of(const FigureColumn<Figures> (&columns)[N], const TargetRuns<Figures>& target) {
  Json out{{"name", target.name}, {"median", json_of(columns, medians_by(columns, target.runs))}, {"runs", Json::array()}, {"errors", Json::object()}};
  for (const Figures& run : target.runs) out["runs"].push_back(json_of(columns, run));
  for (const auto& error : target.errors) out["errors"][error.first] = error.second;
  return out;
}

// Texts of servers may be anything.
inline std::string dumped(const Json& json) { return json.dump(1, ' ', false, Json::error_handler_t::replace) + "\n"; }

template <typename Figures, std::size_t N, typename Report>
std::string json_text(const std::string& load, const FigureColumn<Figures> (&columns)[N], const std::vector<Report>& targets) {
  Json out{{"load", load}, {"targets", Json::array()}};
  for (const Report& target : targets) out["targets"].push_back(json_of(columns, target));
  if (targets.size() == 2) out["median_of_ratios"] = json_of(columns, median_ratios_by(columns, targets[0].runs, targets[1].runs));
  return dumped(out);
}

}  // namespace lockstep
