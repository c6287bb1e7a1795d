// core/node/cluster/level_monitor.h: the leader raises a level, such as the feature level (level.h), once every member supports a higher one.
//
// The level stays unchanged while a member is down, or runs a release that does not implement the request. A new cluster gets its first
// level from founding.h.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/cluster/agreement.h"

namespace node::inline lockstep_internal {

// A number that the whole cluster agrees on, and that only rises.
struct AgreedLevel {
  std::string_view path;        // the peer request to which a member responds with its `supported`, in digits
  std::uint32_t supported = 1;  // the highest that this member supports
  std::function<std::uint32_t()> current;
  std::function<std::string(std::uint32_t level)> raise_command;
  std::function<void()> log_raised;
};
// `context` outlives the result.
AgreedLevel feature_level(const Context& context);

// The level that a member supports, given its response, or nullopt if it did not respond.
std::uint32_t understood_level(const std::optional<std::string>& response);

class LevelMonitor final : public Agreement {
 public:
  LevelMonitor(Context& context, AgreedLevel level) : Agreement(context, level.path), machine_(context.machine), level_(std::move(level)) {}

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override { level_.log_raised(); }

  const Machine& machine_;
  const AgreedLevel level_;
};

}  // namespace node
