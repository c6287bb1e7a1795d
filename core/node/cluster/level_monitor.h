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
  std::function<std::string(std::uint32_t level, std::uint32_t target)> raise_command;
  std::function<void()> log_raised;
  // The next level on the way to `target`, which is above the current one; nullopt if the cluster must wait.
  std::function<std::optional<std::uint32_t>(std::uint32_t target)> step = [](std::uint32_t target) { return target; };
  // Whether a new cluster may begin to serve clients.
  std::function<bool(bool has_target, bool has_step)> is_usable = [](bool has_target, bool /*has_step*/) { return has_target; };
  // This member keeps a running cluster at its current level (upgrade_service.h).
  std::function<bool()> is_held = {};
};
// `context` outlives the result.
AgreedLevel feature_level(const Context& context);

// The request with which the leader of a new cluster asks for a level. No member holds that back.
inline constexpr std::string_view kFoundingRequest = "founding";

// The level that a member supports, given its response, or nullopt if it did not respond.
std::uint32_t understood_level(const std::optional<std::string>& response);

class LevelMonitor final : public Agreement {
 public:
  // If an upgrade raises the level of `first` too, that one rises first. It outlives stop().
  LevelMonitor(Context& context, AgreedLevel level, const LevelMonitor* first = nullptr)
      : Agreement(context, level.path), machine_(context.machine), level_(std::move(level)), first_(first) {}

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override { level_.log_raised(); }

  const Machine& machine_;
  const AgreedLevel level_;
  const LevelMonitor* const first_;
  std::uint64_t futile_poll_count_ = 0;         // those that have found a member without a higher level
  std::optional<std::uint64_t> awaited_polls_;  // the poll count of `first_` to wait for, while all members support a higher level
};

}  // namespace node
