#include "sim/node/backup/backup_plan.h"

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
constexpr std::string_view kSaveWord = "save";
constexpr std::int64_t kRestMillisecondsMax = 100'000;
}  // namespace

std::string to_text(const SaveLine& line) {
  return std::string(kSaveWord) + " " + std::to_string(line.rest / std::chrono::milliseconds(1));
}

base::Result<std::optional<SaveLine>> parse_save_line(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  if (words.empty() || words[0] != kSaveWord) return std::optional<SaveLine>();
  const std::int64_t milliseconds = words.size() == 2 ? base::parse_number<std::int64_t>(words[1]).value_or(-1) : -1;
  if (milliseconds < 0 || milliseconds > kRestMillisecondsMax) {
    return base::fail(base::Code::invalid,
                      "`" + line.what + "` is invalid: expected `save MILLISECONDS`, with at most 100000 milliseconds");
  }
  return std::optional(SaveLine{line.number, line.at, std::chrono::milliseconds(milliseconds)});
}

void draw_backups(io::sim::Decisions& decisions, base::Duration calm_at, Plan& plan) {
  constexpr std::uint32_t kHalfOfThem = 500'000;
  constexpr std::uint64_t kSavesMax = 12;
  if (!plan.is_focused && (!has_more_faults(decisions) || !decisions.happens("plan-backups", {}, kHalfOfThem))) return;
  std::vector<Operation> lines;
  const auto add = [&](std::uint64_t number, base::Duration at) {
    SaveLine line;
    // Half of the backups are read without pauses.
    if (decisions.below("plan-backup-rests", {number}, 2) > 0)
      line.rest = std::chrono::milliseconds(1U << decisions.below("plan-backup-rest", {number}, 12));
    lines.push_back({plan.clients, static_cast<std::uint32_t>(number), at, to_text(line)});
  };
  const std::uint64_t count = 1 + decisions.below("plan-backup-count", {}, kSavesMax);
  for (std::uint64_t i = 0; i < count; ++i)
    add(i, decisions.between("plan-backup-at", {i}, std::chrono::milliseconds(500), plan.faults_until));
  add(count, calm_at);
  append_client(std::move(lines), plan);
}

}  // namespace sim
