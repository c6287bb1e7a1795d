#include "sim/etcd/quota/quota_plan.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "sim/etcd/kv/operation.h"
#include "sim/etcd/sizes/quota_sizes.h"
#include "sim/etcd/text/line_words.h"

namespace sim::etcd {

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

constexpr std::uint32_t kCompactsPerMillion = 150'000;
constexpr std::uint32_t kQuotaPerMillion = 250'000;
constexpr std::uint64_t kFilledKeys = 4;
constexpr std::uint64_t kFilledBytesMin = 4'000;
constexpr std::uint64_t kFilledBytesMax = 20'000;
constexpr base::Duration kRoomBegins = std::chrono::seconds(2);

// Appends a client with these lines, ordered by time.
void add_client(std::vector<std::pair<base::Duration, std::string>> lines, Plan& plan) {
  std::stable_sort(lines.begin(), lines.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::uint32_t number = 0;
  for (auto& [at, what] : lines) plan.operations.push_back({plan.clients, number++, at, std::move(what)});
  ++plan.clients;
}

void draw_placeholder(Decisions& decisions, base::Duration last, Plan& plan) {
  std::vector<std::pair<base::Duration, std::string>> lines;
  const std::uint64_t puts = 100 + decisions.below("plan-room-puts", {}, 150);
  for (std::uint64_t one = 0; one < puts; ++one) {
    const std::uint64_t key = decisions.below("plan-room-key", Identity{one}, kFilledKeys);
    const std::uint64_t bytes = kFilledBytesMin + decisions.below("plan-room-bytes", Identity{one}, kFilledBytesMax - kFilledBytesMin);
    const base::Duration at = decisions.between("plan-room-put-at", Identity{one}, kRoomBegins, plan.faults_until);
    lines.emplace_back(at, std::string("put ") + kFillingKey + std::to_string(key) + " " + std::to_string(bytes));
  }
  lines.emplace_back(last, std::string("put ") + kFillingKey + "0 100");
  add_client(std::move(lines), plan);
}

void draw_quota_operator(Decisions& decisions, base::Duration last, Plan& plan) {
  constexpr std::array kVerbs = {QuotaVerb::make, QuotaVerb::make,   QuotaVerb::make,       QuotaVerb::make, QuotaVerb::compact,
                                 QuotaVerb::make, QuotaVerb::disarm, QuotaVerb::defragment, QuotaVerb::make, QuotaVerb::raise};
  std::vector<std::pair<base::Duration, std::string>> lines;
  const std::uint64_t acts = 5 + decisions.below("plan-room-acts", {}, 15);
  for (std::uint64_t one = 0; one < acts; ++one) {
    const base::Duration at = decisions.between("plan-room-act-at", Identity{one}, kRoomBegins, plan.faults_until);
    lines.emplace_back(at, to_text(kVerbs[decisions.below("plan-room-act", Identity{one}, kVerbs.size())]));
  }
  lines.emplace_back(last, to_text(QuotaVerb::make));
  add_client(std::move(lines), plan);
}

}  // namespace

std::string to_text(QuotaVerb verb) {
  const auto* const found = std::find_if(kQuotaVerbs.begin(), kQuotaVerbs.end(), [verb](const auto& one) { return one.second == verb; });
  return std::string(kRoom) + " " + std::string(found->first);
}

base::Result<std::optional<QuotaVerb>> parse_quota_line(std::string_view text) {
  const std::vector<std::string_view> words = split_words(text);
  if (words.empty() || words[0] != kRoom) return std::nullopt;
  if (words.size() == 2) {
    const auto* const found = std::find_if(kQuotaVerbs.begin(), kQuotaVerbs.end(), [&](const auto& one) { return one.first == words[1]; });
    if (found != kQuotaVerbs.end()) return found->second;
  }
  return base::fail(base::Code::invalid, "invalid `room` line: `" + std::string(text) + "`");
}

void draw_own_compactions(Decisions& decisions, Plan& plan) {
  if (decisions.happens("plan-compacts-by-itself", {}, kCompactsPerMillion)) draw_auto_compaction(decisions, plan);
}

void draw_quota_clients(Decisions& decisions, base::Duration last, Plan& plan) {
  draw_own_compactions(decisions, plan);
  const bool has_users =
      std::any_of(plan.operations.begin(), plan.operations.end(), [](const Operation& one) { return one.what.starts_with("as "); });
  if (has_users || !decisions.happens("plan-has-quota", {}, kQuotaPerMillion)) return;
  draw_quota(decisions, plan);
  draw_placeholder(decisions, last, plan);
  draw_quota_operator(decisions, last, plan);
}

}  // namespace sim::etcd
