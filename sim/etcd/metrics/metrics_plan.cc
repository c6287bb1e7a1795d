#include "sim/etcd/metrics/metrics_plan.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <vector>

#include "sim/etcd/text/line_words.h"
#include "sim/plan/swarm.h"

namespace sim::etcd {

namespace {
constexpr std::string_view kMetricsWord = "metrics";
constexpr std::string_view kPageWord = "page";
constexpr std::uint32_t kMachineMax = 1000;
constexpr std::string_view kOtherPages[] = {"/version",       "/health",         "/health?serializable=true",
                                            "/livez?verbose", "/readyz?verbose", "/debug/vars",
                                            "/ui/load",       "/ui/figures",     "/ui/sizes"};
}  // namespace

std::string to_text(const MetricsLine& line) {
  const std::string machine = " " + std::to_string(line.machine);
  return line.path == kMetricsPath ? std::string(kMetricsWord) + machine : std::string(kPageWord) + " " + line.path + machine;
}

base::Result<std::optional<MetricsLine>> parse_metrics_line(const Operation& line) {
  const std::vector<std::string_view> words = split_words(line.what);
  const bool is_page = !words.empty() && words[0] == kPageWord;
  if (words.empty() || (words[0] != kMetricsWord && !is_page)) return std::optional<MetricsLine>();
  std::uint32_t machine = 0;
  const bool is_one = words.size() == (is_page ? 3 : 2) && (!is_page || words[1].starts_with('/'));
  if (!is_one || !parse_decimal(words.back(), machine) || machine > kMachineMax) {
    return base::fail(base::Code::invalid,
                      "`" + line.what + "` is invalid: expected `metrics MACHINE` or `page /PATH MACHINE`, where MACHINE is a number");
  }
  return std::optional(MetricsLine{line.number, line.at, machine, std::string(is_page ? words[1] : kMetricsPath)});
}

void draw_metrics(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  constexpr std::uint64_t kPagesMin = 10;
  constexpr std::uint64_t kPagesMore = 40;
  if (!has_more_faults(decisions) || !decisions.happens("plan-metrics", {}, kHalfOfThem)) return;
  std::vector<Operation> lines;
  const std::uint64_t count = kPagesMin + decisions.below("plan-metrics-count", {}, kPagesMore);
  for (std::uint64_t i = 0; i < count; ++i) {
    const base::Duration at = decisions.between("plan-metrics-at", {i}, std::chrono::milliseconds(500), plan.faults_until);
    const auto machine = static_cast<std::uint32_t>(decisions.below("plan-metrics-machine", {i}, machines_of(plan)));
    const auto number = static_cast<std::uint32_t>(i);
    MetricsLine line{number, at, machine};
    // Half of the lines read /metrics.
    const std::uint64_t page = decisions.below("plan-metrics-page", {i}, 2 * std::size(kOtherPages));
    if (page < std::size(kOtherPages)) line.path = kOtherPages[page];
    lines.push_back({plan.clients, number, at, to_text(line)});
  }
  std::sort(lines.begin(), lines.end(),
            [](const Operation& a, const Operation& b) { return a.at != b.at ? a.at < b.at : a.number < b.number; });
  plan.operations.insert(plan.operations.end(), lines.begin(), lines.end());
  ++plan.clients;
}

}  // namespace sim::etcd
