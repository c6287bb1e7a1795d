#include "core/node/cluster/level_monitor.h"

#include <algorithm>

#include "core/api/level.pb.h"
#include "core/node/cluster/founding.h"
#include "core/node/command.h"
#include "core/node/forwarding/paths.h"
#include "core/node/level_list.h"

namespace node::inline lockstep_internal {

AgreedLevel feature_level(const Context& context) {
  const auto current = [&context] { return to_number(context.machine.members().level()); };
  const auto raise_command = [](std::uint32_t level, std::uint32_t /*target*/) {
    lockstep::FeatureLevel request;
    request.set_level(level);
    return encode_command(kRaiseLevelCommand, request);
  };
  const auto log_raised = [&context, current] {
    context.world.observer.log(io::Level::info,
                               "raised the feature level: members that run an earlier version can no longer join or run in this cluster",
                               {{"feature-level", std::int64_t{current()}}});
  };
  AgreedLevel level{kPeerLevelPath, to_number(context.config.understood_level), current, raise_command, log_raised};
  level.is_held = [&context] { return context.awaits_finalization(); };
  return level;
}

std::uint32_t understood_level(const std::optional<std::string>& response) {
  return to_number((response ? parse_level(*response) : std::nullopt).value_or(Level::first));
}

bool LevelMonitor::is_reached() const {
  return level_.current() >= level_.supported || !is_founded(machine_.members()) || level_.is_held();
}

std::optional<std::string> LevelMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  std::uint32_t lowest = level_.supported;
  for (const std::optional<std::string>& answer : answers) {
    lowest = std::min(lowest, understood_level(answer));
  }
  if (lowest <= level_.current()) {
    ++futile_poll_count_;
    awaited_polls_.reset();
    return std::nullopt;
  }
  if (first_ != nullptr && !first_->is_reached()) {
    // Its current poll may have begun before the last member was upgraded.
    if (!awaited_polls_) awaited_polls_ = first_->futile_poll_count_ + 2;
    if (first_->futile_poll_count_ < *awaited_polls_) return std::nullopt;
  }
  const std::optional<std::uint32_t> step = level_.step(lowest);
  return step ? std::optional(level_.raise_command(*step, lowest)) : std::nullopt;
}

}  // namespace node
