// apps/lockstep/doctor/metrics.h: parses and queries metrics in the Prometheus text format 0.0.4.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

class Metrics {
 public:
  struct Sample {
    std::map<std::string, std::string, std::less<>> labels;
    double value = 0;
    std::string_view label(std::string_view name) const;  // empty if the label is absent
  };

  Metrics() = default;
  // Ignores malformed lines.
  explicit Metrics(std::string_view page);

  bool is_empty() const { return samples_.empty(); }
  const std::vector<Sample>& all(std::string_view name) const;
  // The value of the first sample with this name.
  std::optional<double> value(std::string_view name) const;
  double sum(std::string_view name) const;

  // The observations of a histogram above its first bucket boundary that is at least `seconds`.
  struct Slow {
    double count = 0;  // all observations
    double slower = 0;
    double seconds = 0;  // that boundary
    double share() const { return count == 0 ? 0 : slower / count; }
  };
  // If `label` is given, counts only the samples in which it has `value`.
  Slow slower_than(double seconds, std::string_view histogram, std::string_view label = {}, std::string_view value = {}) const;

 private:
  std::map<std::string, std::vector<Sample>, std::less<>> samples_;
};

}  // namespace lockstep
