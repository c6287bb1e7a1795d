#include "core/etcd/cluster/level_monitor.h"

#include <algorithm>
#include <memory>

#include "core/api/level.pb.h"
#include "core/etcd/cluster/founding.h"
#include "core/etcd/command.h"
#include "core/etcd/forwarding/paths.h"

namespace etcd {

Level understood_level(const std::optional<std::string>& response) {
  return (response ? parse_level(*response) : std::nullopt).value_or(Level::first);
}

std::string raise_level_command(Level level) {
  lockstep::FeatureLevel request;
  request.set_level(to_number(level));
  return encode_command(CommandKind::raise_level, request);
}

void log_raised_level(io::Observer& observer, Level level) {
  observer.log(io::Level::info, "raised the feature level: members that run an earlier version can no longer join or run in this cluster",
               {{"feature-level", std::int64_t{to_number(level)}}});
}

std::unique_ptr<BackgroundTask> make_level_monitor(ServiceContext& context) { return std::make_unique<LevelMonitor>(context); }

LevelMonitor::LevelMonitor(ServiceContext& context) : Agreement(context, kPeerLevelPath), own_(context.config.understood_level) {}

bool LevelMonitor::is_reached() const { return machine_.members().level() >= own_ || !is_founded(machine_.members()); }

std::optional<std::string> LevelMonitor::next(const std::vector<std::optional<std::string>>& answers) {
  Level lowest = own_;
  for (const std::optional<std::string>& answer : answers) {
    lowest = std::min(lowest, understood_level(answer));
  }
  if (lowest <= machine_.members().level()) return std::nullopt;
  return raise_level_command(lowest);
}

void LevelMonitor::on_agreed() { log_raised_level(world_.observer, machine_.members().level()); }

}  // namespace etcd
