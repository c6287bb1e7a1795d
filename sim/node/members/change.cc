#include "sim/node/members/change.h"

#include <algorithm>
#include <array>
#include <vector>

#include "core/base/assert.h"
#include "sim/oracles/hindrances.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kWord = "member ";
constexpr std::array<std::string_view, kGroupChangeCount> kNames = {"voter", "learner", "promote", "remove", "replace", "update"};
constexpr std::uint32_t kTwoOperatorsPerMillion = 300'000;
constexpr std::uint64_t kChangesMax = 14;  // of one operator

}  // namespace

std::string_view name_of(GroupChange change) { return kNames[static_cast<std::size_t>(change)]; }

std::string to_text(GroupChange change) { return std::string(kWord) + std::string(name_of(change)); }

std::optional<GroupChange> parse_change(std::string_view text) {
  if (text.substr(0, kWord.size()) != kWord) return std::nullopt;
  const auto found = std::find(kNames.begin(), kNames.end(), text.substr(kWord.size()));
  if (found == kNames.end()) return std::nullopt;
  return static_cast<GroupChange>(found - kNames.begin());
}

void draw_changes(io::sim::Decisions& decisions, base::Duration until, Plan& plan) {
  // A seed that only grows or only shrinks soon has nothing left to do: each has all kinds, but some more often.
  std::array<std::uint64_t, kGroupChangeCount> shares{};
  std::uint64_t sum = 0;
  for (std::uint64_t kind = 0; kind < kGroupChangeCount; ++kind) sum += shares[kind] = 1 + decisions.below("plan-change-share", {kind}, 4);
  const std::uint64_t operators = decisions.happens("plan-two-operators", {}, kTwoOperatorsPerMillion) ? 2 : 1;
  for (std::uint64_t operator_number = 0; operator_number < operators; ++operator_number) {
    std::vector<Operation> own;
    const std::uint64_t count = 3 + decisions.below("plan-changes", {operator_number}, kChangesMax - 2);
    for (std::uint64_t number = 0; number < count; ++number) {
      std::uint64_t place = decisions.below("plan-change", {operator_number, number}, sum);
      std::size_t kind = 0;
      while (place >= shares[kind]) place -= shares[kind++];
      const base::Duration at = decisions.between("plan-change-at", {operator_number, number}, std::chrono::milliseconds(500), until);
      own.push_back({plan.clients, static_cast<std::uint32_t>(number), at, to_text(static_cast<GroupChange>(kind))});
      // A script promotes its learner at once, perhaps through a member that has not heard of that learner yet.
      if (static_cast<GroupChange>(kind) == GroupChange::learner && decisions.below("plan-promotes-at-once", {operator_number}, 3) != 0)
        own.push_back({plan.clients, static_cast<std::uint32_t>(count + number), at, to_text(GroupChange::promote)});
    }
    std::sort(own.begin(), own.end(), [](const Operation& a, const Operation& b) { return a.at != b.at ? a.at < b.at : a.number < b.number; });
    plan.operations.insert(plan.operations.end(), own.begin(), own.end());
    ++plan.clients;
  }
}

void add_unhindered_changes(Plan& plan) {
  if (!plan.broken.empty()) return;
  const auto is_change = [](const Operation& line) { return parse_change(line.what).has_value(); };
  const auto last = std::find_if(plan.operations.rbegin(), plan.operations.rend(), is_change);
  ASSERT(last != plan.operations.rend());
  constexpr std::uint32_t kFirstNumber = 1000;  // above those of draw_changes()
  const base::Duration at = plan.faults_until + kUnhinderedAfter + kHealthyAfter;
  const std::uint32_t client = last->client;
  plan.operations.insert(last.base(), {{client, kFirstNumber, at, to_text(GroupChange::promote)},
                                       {client, kFirstNumber + 1, at, to_text(GroupChange::learner)}});
}

}  // namespace sim
