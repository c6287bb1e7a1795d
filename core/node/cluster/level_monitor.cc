#include "core/node/cluster/level_monitor.h"

#include <algorithm>

#include "core/api/level.pb.h"
#include "core/node/command.h"
#include "core/node/forwarding/paths.h"
#include "core/node/request/running_application.h"

namespace node::inline lockstep_internal {

std::string raise_level_command(std::uint32_t level) {
  lockstep::FeatureLevel request;
  request.set_level(level);
  return encode_command(kRaiseLevelCommand, request);
}

void log_raised_level(const Context& context) {
  context.world.observer.log(io::Level::info,
                             "raised the feature level: members that run an earlier version can no longer join or run in this cluster",
                             {{"feature-level", std::int64_t{to_number(context.machine.members().level())}}});
}

std::uint32_t understood_level(const std::optional<std::string>& response) {
  return to_number((response ? parse_level(*response) : std::nullopt).value_or(kFirstLevel));
}

bool waits_for_equal_states(const Context& context) {
  if (context.application == nullptr || !context.application->needs_equal_states_for_level()) return false;
  if (context.machine.alarms().is_active(etcdserverpb::CORRUPT)) return true;
  const bool compares = context.replica.configuration().members.size() > 1 && context.tuning.state_check_interval > base::Duration();
  return compares && !context.are_states_equal;
}

LevelMonitor::LevelMonitor(Context& context) : Agreement(context, kPeerLevelPath), context_(context) {}

bool LevelMonitor::is_reached() const {
  const Members& members = context_.machine.members();
  if (!members.is_founded() || context_.is_below_floor()) return true;  // Founding raises these
  return members.level() >= context_.config.understood_level || context_.awaits_finalization();
}

std::optional<std::string> LevelMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  std::uint32_t lowest = to_number(context_.config.understood_level);
  for (const std::optional<std::string>& answer : answers) {
    lowest = std::min(lowest, understood_level(answer));
  }
  if (lowest <= to_number(context_.machine.members().level()) || waits_for_equal_states(context_)) return std::nullopt;
  return raise_level_command(lowest);
}

}  // namespace node
