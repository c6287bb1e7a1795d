#include "sim/etcd/checks/version_plan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/number.h"
#include "core/base/text.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

namespace {
constexpr std::string_view kVersionWord = "version";
constexpr std::array<std::string_view, 4> kVersionVerbs = {"validate", "enable", "cancel", "look"};  // in the order of VersionVerb
constexpr bool names_a_version(VersionVerb verb) { return verb == VersionVerb::validate || verb == VersionVerb::enable; }

}  // namespace

std::string to_text(const VersionLine& line) {
  std::string text = std::string(kVersionWord) + " " + std::string(kVersionVerbs[static_cast<std::size_t>(line.verb)]);
  if (names_a_version(line.verb)) text += " " + std::to_string(line.minor);
  return text;
}

base::Result<std::optional<VersionLine>> parse_version_line(const std::string& text) {
  const std::vector<std::string_view> words = base::split_nonempty(text, ' ');
  if (words.empty() || words[0] != kVersionWord) return std::optional<VersionLine>();
  VersionLine line;
  const auto verb = std::find(kVersionVerbs.begin(), kVersionVerbs.end(), words.size() > 1 ? words[1] : std::string_view());
  if (verb != kVersionVerbs.end()) {
    line.verb = static_cast<VersionVerb>(verb - kVersionVerbs.begin());
    if (words.size() == 3) line.minor = base::parse_number<int>(words[2]).value_or(-1);
    const bool has_number = words.size() == 3 && line.minor >= 0;
    if (names_a_version(line.verb) ? has_number : words.size() == 2) return std::optional(line);
  }
  return base::fail(base::Code::invalid,
                    "`" + text + "` is invalid: expected `version validate N`, `version enable N`, `version cancel` or `version look`");
}

void draw_version_client(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint64_t kLines = 60;
  std::vector<Operation> lines;
  lines.reserve(kLines);
  for (std::uint64_t i = 0; i < kLines; ++i) {
    constexpr std::array<VersionVerb, 8> kDrawn = {VersionVerb::validate, VersionVerb::enable, VersionVerb::enable, VersionVerb::cancel,
                                                   VersionVerb::look,     VersionVerb::look,   VersionVerb::look,   VersionVerb::look};
    VersionLine line;
    line.verb = kDrawn[decisions.below("plan-version-verb", {i}, kDrawn.size())];
    // Usually the minor version before the current one.
    line.minor =
        decisions.happens("plan-version-fits", {i}, 800'000) ? 6 : 4 + static_cast<int>(decisions.below("plan-version-minor", {i}, 5));
    const base::Duration at = decisions.between("plan-version-at", {i}, std::chrono::seconds(1), plan.faults_until);
    lines.push_back({plan.clients, static_cast<std::uint32_t>(i), at, to_text(line)});
  }
  append_client(std::move(lines), plan);
}

}  // namespace sim::etcd
