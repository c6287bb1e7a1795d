#include "sim/node/quota/quota_plan.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/base/text.h"

namespace sim::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using io::sim::Identity;

constexpr std::string_view kRoom = "room";
constexpr std::array<std::pair<std::string_view, QuotaVerb>, 5> kQuotaVerbs = {{
    {"compact", QuotaVerb::compact},
    {"defragment", QuotaVerb::defragment},
    {"disarm", QuotaVerb::disarm},
    {"make", QuotaVerb::make},
    {"raise", QuotaVerb::raise},
}};

constexpr std::uint32_t kQuotaPerMillion = 250'000;

}  // namespace

std::string to_text(QuotaVerb verb) {
  const auto* const found = std::ranges::find_if(kQuotaVerbs, [verb](const auto& one) { return one.second == verb; });
  return std::string(kRoom) + " " + std::string(found->first);
}

base::Result<std::optional<QuotaVerb>> parse_quota_line(std::string_view text) {
  const std::vector<std::string_view> words = base::split_nonempty(text, ' ');
  if (words.empty() || words[0] != kRoom) return std::nullopt;
  if (words.size() == 2) {
    const auto* const found = std::ranges::find_if(kQuotaVerbs, [&](const auto& one) { return one.first == words[1]; });
    if (found != kQuotaVerbs.end()) return found->second;
  }
  return base::fail(base::Code::invalid, "invalid `room` line: `" + std::string(text) + "`");
}

void add_client(std::vector<std::pair<base::Duration, std::string>> lines, Plan& plan) {
  std::stable_sort(lines.begin(), lines.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::uint32_t number = 0;
  for (auto& [at, what] : lines) plan.operations.push_back({plan.clients, number++, at, std::move(what)});
  ++plan.clients;
}

bool has_quota(Decisions& decisions) { return decisions.happens("plan-has-quota", {}, kQuotaPerMillion); }

void draw_quota_operator(Decisions& decisions, base::Duration last, bool keeps_history, Plan& plan) {
  constexpr std::array kVerbs = {QuotaVerb::make, QuotaVerb::make,   QuotaVerb::make,       QuotaVerb::make, QuotaVerb::compact,
                                 QuotaVerb::make, QuotaVerb::disarm, QuotaVerb::defragment, QuotaVerb::make, QuotaVerb::raise};
  std::vector<std::pair<base::Duration, std::string>> lines;
  const std::uint64_t acts = 5 + decisions.below("plan-room-acts", {}, 15);
  for (std::uint64_t one = 0; one < acts; ++one) {
    const base::Duration at = decisions.between("plan-room-act-at", Identity{one}, kRoomBegins, plan.faults_until);
    const QuotaVerb verb = kVerbs[decisions.below("plan-room-act", Identity{one}, kVerbs.size())];
    const bool is_possible = keeps_history || (verb != QuotaVerb::compact && verb != QuotaVerb::defragment);
    lines.emplace_back(at, to_text(is_possible ? verb : QuotaVerb::disarm));
  }
  lines.emplace_back(last, to_text(QuotaVerb::make));
  add_client(std::move(lines), plan);
}

}  // namespace sim
