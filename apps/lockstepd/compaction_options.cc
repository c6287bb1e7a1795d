#include "apps/lockstepd/compaction_options.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "apps/lib/hosting/settings/values.h"
#include "core/base/number.h"

namespace lockstepd {
namespace {

using Mode = etcd::AutoCompaction::Mode;

std::unexpected<Refusal> cannot_compact(std::string text) { return refuse(ExitCode::failed, std::move(text)); }

// Like Go's strconv.Atoi, without negative numbers. Unlike other numeric flags, it accepts decimal digits only.
std::optional<std::int64_t> parse_atoi(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return text.starts_with('-') ? std::nullopt : base::parse_number<std::int64_t>(text);
}

}  // namespace

Parsed<etcd::AutoCompaction> read_auto_compaction(const Settings& settings) {
  constexpr std::int64_t kHoursMax = 10 * 365 * 24;
  const std::string mode(settings.get("auto-compaction-mode"));
  const std::string retention(settings.get("auto-compaction-retention"));
  // Templates render an unset value as the empty string.
  if (!mode.empty() && mode != "periodic" && mode != "revision") return cannot_compact("unknown auto-compaction-mode \"" + mode + "\"");
  const bool is_revision = mode == "revision";
  if (retention.empty()) return etcd::AutoCompaction();

  const std::optional<std::int64_t> number = parse_atoi(retention);
  const std::optional<base::Duration> duration = number ? std::nullopt : parse_duration(retention);
  if (!number && !duration) {
    return cannot_compact("error parsing CompactionRetention: \"" + retention + "\" is neither a whole number nor a duration, such as 90m");
  }
  if (number == 0 || duration == base::Duration(0)) return etcd::AutoCompaction();
  if ((duration && *duration < base::Duration(0)) || (!is_revision && number && *number > kHoursMax)) {
    return cannot_compact("--auto-compaction-retention " + retention +
                          " is out of range; use a positive duration such as 90m, or at most 87600 hours");
  }
  etcd::AutoCompaction compaction;
  compaction.mode = is_revision ? Mode::revision : Mode::periodic;
  if (is_revision) compaction.revisions = number ? *number : duration->count();
  else compaction.period = number ? base::Duration(std::chrono::hours(*number)) : *duration;
  return compaction;
}

}  // namespace lockstepd
