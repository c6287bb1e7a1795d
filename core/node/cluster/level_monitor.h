// core/node/cluster/level_monitor.h: the leader raises the feature level (level.h) once every member supports a higher one.
//
// The level stays unchanged while a member is down. A new cluster gets its first level from founding.h, and so does one below the floor.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/node/cluster/agreement.h"

namespace node::inline lockstep_internal {

std::string raise_level_command(std::uint32_t level);
void log_raised_level(const Context& context);

// The level that a member supports, given its response, or nullopt if it did not respond.
std::uint32_t understood_level(const std::optional<std::string>& response);

// See RunningApplication::needs_equal_states_for_level(). Requires: this member leads.
bool waits_for_equal_states(const Context& context);

class LevelMonitor final : public Agreement {
 public:
  explicit LevelMonitor(Context& context);

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override { log_raised_level(context_); }

  const Context& context_;
};

}  // namespace node
