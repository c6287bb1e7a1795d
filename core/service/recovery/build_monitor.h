// core/service/recovery/build_monitor.h: the leader forgets a handler's crashes once no member runs a build in which it has crashed.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/cluster/agreement.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

// anything -> lockstep.CrashReport
inline constexpr std::string_view kPeerCrashPath = "/lockstep.service.Peers/Crash";
// This member's response on that path.
std::string own_crash_report(const CallContext& context);

class BuildMonitor final : public node::Agreement {
 public:
  explicit BuildMonitor(CallContext& context);

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override {}  // its evaluation logs it

  bool may_enable(const CrashedHandler& handler, const std::set<std::uint64_t>& running, bool is_complete) const;

  CallContext& context_;
  Machine& machine_;
};

}  // namespace service
