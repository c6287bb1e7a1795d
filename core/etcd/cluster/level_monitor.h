// core/etcd/cluster/level_monitor.h: the leader raises the feature level (level.h) once every member supports a higher one.
//
// The level stays unchanged while a member is down, or runs the first release, which does not implement the request. A new cluster gets its
// first level from founding.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/etcd/cluster/agreement.h"
#include "core/etcd/level.h"

namespace etcd {

// The level of a member, given its response to kPeerLevelPath, or nullopt if it did not respond.
Level understood_level(const std::optional<std::string>& response);
std::string raise_level_command(Level level);
void log_raised_level(io::Observer& observer, Level level);

class LevelMonitor final : public Agreement {
 public:
  explicit LevelMonitor(ServiceContext& context);

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override;

  const Level own_;
};

}  // namespace etcd
