// apps/lockstep/bench/figures.h: what the reports of all loads do with their figures.
//
// The figures of a load are a struct of doubles, 0 for what was not measured, and a table gives each its name.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"

namespace lockstep {

template <typename Figures>
struct FigureColumn {
  const char* name;  // of JSON
  double Figures::*field;
};

using ErrorCounts = std::map<std::string, std::uint64_t>;  // by their text
void add_errors(ErrorCounts& errors, const ErrorCounts& more);
std::uint64_t total(const ErrorCounts& errors);

// Of one target.
template <typename Figures>
struct TargetRuns {
  std::string name;  // program, or address
  std::vector<Figures> runs;
  ErrorCounts errors;
};

double median(std::vector<double> values);  // 0 of none
double in_microseconds(base::Duration duration);

// Figure by figure.
template <typename Figures, std::size_t N>
Figures medians_by(const FigureColumn<Figures> (&columns)[N], const std::vector<Figures>& runs) {
  Figures out;
  for (const FigureColumn<Figures>& column : columns) {
    std::vector<double> values;
    for (const Figures& run : runs) values.push_back(run.*column.field);
    out.*column.field = median(std::move(values));
  }
  return out;
}

// Of pairs taken one after the other: the median of ours / theirs, figure by figure. 0 where theirs is 0.
template <typename Figures, std::size_t N>
Figures median_ratios_by(const FigureColumn<Figures> (&columns)[N], const std::vector<Figures>& ours, const std::vector<Figures>& theirs) {
  ASSERT(ours.size() == theirs.size());
  std::vector<Figures> ratios(ours.size());
  for (std::size_t pair = 0; pair < ours.size(); ++pair) {
    for (const FigureColumn<Figures>& column : columns) {
      const double other = theirs[pair].*column.field;
      ratios[pair].*column.field = other > 0 ? ours[pair].*column.field / other : 0;
    }
  }
  return medians_by(columns, ratios);
}

// A line for each target, unless it would repeat that of its only run. `Report` has medians() and line_of() beside it.
template <typename Report>
std::string medians_text(const std::vector<Report>& targets) {
  if (targets.front().runs.size() == 1) return {};
  std::string out = "medians\n";
  for (const Report& target : targets) out += line_of(target.name, medians(target.runs));
  return out;
}

template <typename Report>
std::string errors_text(const std::vector<Report>& targets) {
  std::string out;
  for (const Report& target : targets) {
    for (const auto& error : target.errors) out += base::format("{}: {} errors: {}\n", target.name, error.second, error.first);
  }
  return out;
}

}  // namespace lockstep
