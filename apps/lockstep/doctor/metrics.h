// apps/lockstep/doctor/metrics.h: a page of metrics (Prometheus's text format 0.0.4), and what can be asked of it.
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
    std::string_view label(std::string_view name) const;  // empty: it has none of that name
  };

  Metrics() = default;
  // Lines that make no sense are passed over.
  explicit Metrics(std::string_view page);

  bool is_empty() const { return samples_.empty(); }
  const std::vector<Sample>& all(std::string_view name) const;
  // Of the first sample.
  std::optional<double> value(std::string_view name) const;
  double sum(std::string_view name) const;

  // How many of what a histogram counts were slower than the first of its bounds that is not below `seconds`.
  struct Slow {
    double count = 0;  // of all
    double slower = 0;
    double seconds = 0;  // that bound
    double share() const { return count == 0 ? 0 : slower / count; }
  };
  // With a `label`, of those samples whose label has this value.
  Slow slower_than(double seconds, std::string_view histogram, std::string_view label = {}, std::string_view value = {}) const;

 private:
  std::map<std::string, std::vector<Sample>, std::less<>> samples_;
};

}  // namespace lockstep
