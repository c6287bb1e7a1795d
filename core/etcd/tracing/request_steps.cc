#include "core/etcd/tracing/request_steps.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/etcd/tracing/request_text.h"

namespace etcd {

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
    text += (text.empty() ? "" : ", ") + std::string(point.name) + " " + duration_text(point.at - before);
    before = point.at;
  }
  return text;
}

}  // namespace etcd
