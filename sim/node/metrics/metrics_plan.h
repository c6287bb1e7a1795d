// sim/node/metrics/metrics_plan.h: the plan lines of clients that read the members' HTTP endpoints.
//
//   metrics 2             reads /metrics from the machine m2
//   page /ui/figures 2    reads another endpoint from m2
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

inline constexpr std::string_view kMetricsPath = "/metrics";

// The other endpoints of every node.
inline constexpr std::string_view kNodePages[] = {"/health", "/health?serializable=true", "/livez?verbose", "/readyz?verbose",
                                                  "/debug/vars"};

struct MetricsLine {
  std::uint32_t number = 0;  // the line's number
  base::Duration at{};
  std::uint32_t machine = 0;
  std::string path = std::string(kMetricsPath);  // with its query
};

std::string to_text(const MetricsLine& line);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<MetricsLine>> parse_metrics_line(const Operation& line);

// Appends such a client in half of the seeds that have the additional faults (draw_more_faults()). It reads /metrics and `pages`.
void draw_metrics(io::sim::Decisions& decisions, std::span<const std::string_view> pages, Plan& plan);

}  // namespace sim
