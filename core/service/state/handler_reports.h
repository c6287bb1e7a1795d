// core/service/state/handler_reports.h: writes the log lines of a service's handlers, and keeps their counters and histograms.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/node/metrics/metrics_text.h"
#include "io/world.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

class HandlerReports {
 public:
  // Both outlive it.
  HandlerReports(const io::World& world, const lockstep::detail::Definition& definition);

  // Writes the log lines and records the metric samples of a handler that has succeeded.
  void report(std::span<const lockstep::detail::Effects::Line> lines, std::span<const lockstep::detail::Effects::Sample> samples);
  void add_to(node::MetricsText& text) const;
  // A histogram `items` takes names such as `items_count`, and Prometheus rejects a series that appears twice.
  const std::string& exported_name(const std::string& name) const;
  void warn_of_renamed() const;

 private:
  struct Series {
    double sum = 0;
    std::vector<std::uint64_t> buckets;  // a histogram's counts; the last one is for values above all bounds
  };
  using SeriesByLabels = std::map<std::vector<std::string>, Series>;

  Series& series_of(std::size_t metric, std::vector<std::string> labels);
  void add(const lockstep::detail::Effects::Sample& sample);
  void log(const lockstep::detail::Effects::Line& line);

  const io::World& world_;
  const std::vector<lockstep::detail::MetricDefinition>& metrics_;
  std::vector<SeriesByLabels> series_;  // one for each metric
  std::map<std::string, std::string> renamed_;
};

}  // namespace service
