#include "sim/node/archive/archive_plan.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/node/client/client_kind.h"

namespace sim::inline lockstep_internal {

namespace {

// The words are in the order of ArchiveLine::Kind.
constexpr std::array<std::string_view, 9> kArchiveWords = {"archive",       "archive-kill",   "archive-power",
                                                           "archive-pause", "archive-full",   "archive-errors",
                                                           "archive-ahead", "archive-behind", "archive-replace"};

}  // namespace

base::Result<std::optional<ArchiveLine>> parse_archive_line(const Operation& line) {
  const std::vector<std::string_view> words = base::split_nonempty(line.what, ' ');
  const auto* const word = words.empty() ? kArchiveWords.end() : std::find(kArchiveWords.begin(), kArchiveWords.end(), words[0]);
  if (word == kArchiveWords.end()) return std::optional<ArchiveLine>();
  ArchiveLine parsed{static_cast<ArchiveLine::Kind>(word - kArchiveWords.begin()), line.at};
  std::vector<base::Duration> times;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (const auto milliseconds = base::parse_number<std::uint32_t>(words[i])) times.emplace_back(std::chrono::milliseconds(*milliseconds));
  }
  const bool is_start = parsed.kind == ArchiveLine::Kind::start;
  if (words.size() != (is_start ? 5 : 2) || times.size() + 1 != words.size() || times[0] == base::Duration()) {
    return base::fail(base::Code::invalid,
                      "`" + line.what + "` is invalid: expected " + (is_start ? "four numbers" : "one number") + " of milliseconds");
  }
  parsed.lasting = times[0];
  if (!is_start) return std::optional(parsed);
  parsed.options.poll_interval = times[0];
  parsed.options.files.file_time = times[1];
  parsed.options.base_interval = times[2];
  parsed.options.files.retention = times[3];
  return std::optional(parsed);
}

void draw_archiver(io::sim::Decisions& decisions, Plan& plan) {
  const auto power_of_two = [&](std::string_view name, std::uint64_t number, std::uint32_t low, std::uint32_t high) {
    return std::uint32_t{1} << (low + decisions.below(name, {number}, high - low + 1));
  };
  const std::uint32_t retention =
      decisions.happens("plan-archive-expires", {}, 400'000) ? power_of_two("plan-archive-retention", 0, 10, 15) : 0;
  std::string start = "archive " + std::to_string(power_of_two("plan-archive-poll", 0, 5, 9));
  start += " " + std::to_string(power_of_two("plan-archive-file", 0, 8, 14));
  start += " " + std::to_string(power_of_two("plan-archive-base", 0, 11, 17));
  start += " " + std::to_string(retention);
  const bool is_late = decisions.happens("plan-archive-is-late", {}, 200'000);
  std::vector<Operation> lines = {
      {plan.clients, 0, is_late ? decisions.between("plan-archive-at", {}, {}, plan.faults_until) : base::Duration(), start}};
  // Most runs keep their directory, so that its files grow old.
  const std::size_t fault_kinds = kArchiveWords.size() - (decisions.happens("plan-archive-is-replaced", {}, 300'000) ? 1 : 2);
  base::Duration at{};
  for (auto left = static_cast<std::uint32_t>(decisions.below("plan-archive-faults", {}, 16)); left > 0; --left) {
    // Some strike during the recovery from the one before.
    const bool follows = decisions.happens("plan-archive-fault-follows", {left}, 400'000);
    at = follows ? at + decisions.between("plan-archive-fault-after", {left}, {}, std::chrono::milliseconds(600))
                 : decisions.between("plan-archive-fault-at", {left}, {}, plan.faults_until);
    const std::string_view word = kArchiveWords[1 + decisions.below("plan-archive-fault", {left}, fault_kinds)];
    lines.push_back(
        {plan.clients, left, at, std::string(word) + " " + std::to_string(power_of_two("plan-archive-fault-lasts", left, 0, 13))});
  }
  append_client(std::move(lines), plan);
}

}  // namespace sim
