// sim/etcd/metrics/metrics_plan.h: clients that read what members say of themselves by HTTP, as lines of a trace.
//
//   metrics 2             the metrics of the machine m2
//   page /ui/figures 2    another page of it
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::etcd {

inline constexpr std::string_view kMetricsPath = "/metrics";

struct MetricsLine {
  std::uint32_t number = 0;  // of the line
  base::Duration at{};
  std::uint32_t machine = 0;
  std::string path = std::string(kMetricsPath);  // with its query
};

std::string to_text(const MetricsLine& line);
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<MetricsLine>> parse_metrics_line(const Operation& line);

// Adds such a client after those that there are, in half of the seeds that have the younger faults (draw_more_faults()).
void draw_metrics(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
