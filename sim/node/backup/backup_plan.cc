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
constexpr std::string_view kStaleWord = "stale";
constexpr std::int64_t kRestMillisecondsMax = 100'000;
}  // namespace

std::string to_text(const SaveLine& line) {
  const std::string text = std::string(kSaveWord) + " " + std::to_string(line.rest / std::chrono::milliseconds(1));
  return line.allows_stale ? text + " " + std::string(kStaleWord) : text;
}

base::Result<std::optional<SaveLine>> parse_save_line(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  if (words.empty() || words[0] != kSaveWord) return std::optional<SaveLine>();
  const bool allows_stale = words.size() == 3 && words[2] == kStaleWord;
  const std::int64_t milliseconds = words.size() == 2 || allows_stale ? base::parse_number<std::int64_t>(words[1]).value_or(-1) : -1;
  if (milliseconds < 0 || milliseconds > kRestMillisecondsMax) {
    return base::fail(base::Code::invalid,
                      "`" + line.what + "` is invalid: expected `save MILLISECONDS [stale]`, with at most 100000 milliseconds");
  }
  return std::optional(SaveLine{line.number, line.at, std::chrono::milliseconds(milliseconds), allows_stale});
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
    line.allows_stale = decisions.below("plan-backup-stale", {number}, 4) == 0;
    lines.push_back({plan.clients, static_cast<std::uint32_t>(number), at, to_text(line)});
  };
  const std::uint64_t count = 1 + decisions.below("plan-backup-count", {}, kSavesMax);
  for (std::uint64_t i = 0; i < count; ++i)
    add(i, decisions.between("plan-backup-at", {i}, std::chrono::milliseconds(500), plan.faults_until));
  add(count, calm_at);
  append_client(std::move(lines), plan);
}

}  // namespace sim
