#include "apps/lockstep/bench/figures.h"

namespace lockstep {

void add_errors(ErrorCounts& errors, const ErrorCounts& more) {
  for (const auto& error : more) errors[error.first] += error.second;
}

std::uint64_t total(const ErrorCounts& errors) {
  std::uint64_t sum = 0;
  for (const auto& error : errors) sum += error.second;
  return sum;
}

double median(std::vector<double> values) {
  if (values.empty()) return 0;
  std::sort(values.begin(), values.end());
  const std::size_t middle = values.size() / 2;
  return values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
}

double in_microseconds(base::Duration duration) { return static_cast<double>(duration.count()) / 1e3; }

}  // namespace lockstep
