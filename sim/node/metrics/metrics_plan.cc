#include "sim/node/metrics/metrics_plan.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/node/client/client_kind.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {
constexpr std::string_view kMetricsWord = "metrics";
constexpr std::string_view kPageWord = "page";
constexpr std::string_view kFiguresPath = "/ui/figures";
constexpr std::uint32_t kMachineMax = 1000;
}  // namespace

std::string to_text(const MetricsLine& line) {
  const std::string machine = " " + std::to_string(line.machine);
  return line.path == kMetricsPath ? std::string(kMetricsWord) + machine : std::string(kPageWord) + " " + line.path + machine;
}

base::Result<std::optional<MetricsLine>> parse_metrics_line(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  const bool is_page = !words.empty() && words[0] == kPageWord;
  if (words.empty() || (words[0] != kMetricsWord && !is_page)) return std::optional<MetricsLine>();
  const std::optional<std::uint32_t> machine = base::parse_number<std::uint32_t>(words.back());
  const bool is_one = words.size() == (is_page ? 3 : 2) && (!is_page || words[1].starts_with('/'));
  if (!is_one || !machine || *machine > kMachineMax) {
    return base::fail(base::Code::invalid,
                      "`" + line.what + "` is invalid: expected `metrics MACHINE` or `page /PATH MACHINE`, where MACHINE is a number");
  }
  return std::optional(MetricsLine{line.number, line.at, *machine, std::string(is_page ? words[1] : kMetricsPath)});
}

void draw_metrics(io::sim::Decisions& decisions, std::span<const std::string_view> pages, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  constexpr std::uint64_t kPagesMin = 10;
  constexpr std::uint64_t kPagesMore = 40;
  if (!plan.is_focused && (!has_more_faults(decisions) || !decisions.happens("plan-metrics", {}, kHalfOfThem))) return;
  // Every application serves this endpoint, although each has its own.
  std::vector<std::string_view> paths(pages.begin(), pages.end());
  if (!std::ranges::contains(paths, kFiguresPath)) paths.push_back(kFiguresPath);
  std::vector<Operation> lines;
  const std::uint64_t count = kPagesMin + decisions.below("plan-metrics-count", {}, kPagesMore);
  for (std::uint64_t i = 0; i < count; ++i) {
    const base::Duration at = decisions.between("plan-metrics-at", {i}, std::chrono::milliseconds(500), plan.faults_until);
    const auto machine = static_cast<std::uint32_t>(decisions.below("plan-metrics-machine", {i}, machines_of(plan)));
    const auto number = static_cast<std::uint32_t>(i);
    MetricsLine line{number, at, machine};
    // Half of the lines read /metrics.
    const std::uint64_t page = decisions.below("plan-metrics-page", {i}, 2 * paths.size());
    if (page < paths.size()) line.path = paths[page];
    lines.push_back({plan.clients, number, at, to_text(line)});
  }
  append_client(std::move(lines), plan);
}

}  // namespace sim
