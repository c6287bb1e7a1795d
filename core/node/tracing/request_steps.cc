#include "core/node/tracing/request_steps.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <utility>

#include "core/base/log_text.h"

namespace node::inline lockstep_internal {

std::vector<RequestStep> steps_of(const rpc::EndedCall& call, const replica::Timeline& log) {
  using replica::Milestone;
  std::vector<RequestStep> way;
  const rpc::CallSteps& steps = call.steps;
  if (steps.entry != 0) {
    constexpr std::pair<std::string_view, Milestone> kPassed[] = {{"appended", Milestone::appended},
                                                                  {"write begun", Milestone::write_begun},
                                                                  {"synced", Milestone::synced},
                                                                  {"committed", Milestone::committed}};
    for (const auto& [name, what] : kPassed) {
      const std::optional<base::Instant> when = log.when(what, base::LogIndex(steps.entry));
      if (when) way.push_back({name, std::clamp(*when, call.began, call.ended)});
    }
    way.push_back({"applied", steps.applied});
  }
  if (steps.agreed != base::Instant()) way.push_back({"agreed", steps.agreed});
  if (steps.read_began != base::Instant()) way.push_back({"reading", steps.read_began});
  std::stable_sort(way.begin(), way.end(), [](const RequestStep& left, const RequestStep& right) { return left.at < right.at; });
  way.push_back({"answered", call.ended});
  return way;
}

std::string steps_text(const rpc::EndedCall& call, const replica::Timeline& log) {
  std::string text;
  base::Instant before = call.began;
  for (const RequestStep& point : steps_of(call, log)) {
    text += (text.empty() ? "" : ", ") + std::string(point.name) + " " + base::duration_text(point.at - before);
    before = point.at;
  }
  return text;
}

std::string wall_time_text(base::WallTime time) {
  const std::chrono::nanoseconds since_epoch(time.nanoseconds);
  const auto day_count = std::chrono::floor<std::chrono::days>(since_epoch);
  const std::chrono::year_month_day date{std::chrono::sys_days(day_count)};
  const std::chrono::hh_mm_ss<std::chrono::microseconds> clock(std::chrono::floor<std::chrono::microseconds>(since_epoch - day_count));
  std::array<char, 64> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02u-%02uT%02d:%02d:%02d.%06dZ", static_cast<int>(date.year()),
                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), static_cast<int>(clock.hours().count()),
                static_cast<int>(clock.minutes().count()), static_cast<int>(clock.seconds().count()),
                static_cast<int>(clock.subseconds().count()));
  return text.data();
}

}  // namespace node
