#include "sim/service/sizes.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "sim/node/scenario/node_run.h"
#include "sim/node/sizes/sizes.h"

namespace sim::service {

namespace {

constexpr std::string_view kSessionTimeout = "session_timeout_ms";
constexpr std::uint64_t kSessionTimeoutMin = 200;
constexpr std::uint64_t kSessionTimeoutMax = 6000;

}  // namespace

void draw_sizes(io::sim::Decisions& decisions, Plan& plan) {
  if (decisions.happens("plan-short-sessions", {}, 400'000)) {
    plan.sizes[std::string(kSessionTimeout)] =
        kSessionTimeoutMin + decisions.below("plan-session-timeout", {}, kSessionTimeoutMax - kSessionTimeoutMin + 1);
  }
  // A waiting call counts as a kilobyte, and a few must fit. Responses are smaller than etcd's.
  if (const auto held = plan.sizes.find("held_call_bytes"); held != plan.sizes.end()) held->second = 2048 + held->second * 128;
  if (const auto large = plan.sizes.find("large_answer_bytes"); large != plan.sizes.end()) large->second /= 8;
}

base::Result<Settings> settings_of(const Plan& plan) {
  Settings settings;
  prepare_members(plan, settings.options.config, settings.options.tuning);
  const auto is_own = [](std::string_view name, std::uint64_t /*value*/) { return name == kSessionTimeout; };
  if (base::Status used = use_node_sizes(plan, settings.options.config, settings.options.tuning, is_own); !used)
    return base::fail(used.error());
  const auto timeout = plan.sizes.find(std::string(kSessionTimeout));
  if (timeout == plan.sizes.end()) return settings;
  if (timeout->second < kSessionTimeoutMin || timeout->second > kSessionTimeoutMax)
    return base::fail(base::Code::invalid, "`session_timeout_ms` must be in [200, 6000]");
  settings.session_timeout = std::chrono::milliseconds(timeout->second);
  return settings;
}

}  // namespace sim::service
