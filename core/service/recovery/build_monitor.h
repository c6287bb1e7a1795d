// core/service/recovery/build_monitor.h: the leader keeps members with different builds from disagreeing about a handler that has failed.
//
//   - Once a majority of the voters reports the same error of some work, it confirms that error in the log (crash/gate.h).
//   - It disables a handler that has thrown, and still has failed work, as soon as the members run different builds.
//   - It forgets a handler's crashes once no member runs a build in which it has crashed.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/node/cluster/agreement.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class BuildMonitor final : public node::Agreement {
 public:
  explicit BuildMonitor(CallContext& context);

 private:
  bool is_reached() const override;
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override {}  // each member logs it

  bool are_builds_due() const;
  void confirm_errors(const std::vector<lockstep::CrashReport>& reports);
  std::optional<std::string> command_for(const CrashedHandler& handler, const std::set<std::uint64_t>& running, bool is_complete) const;

  CallContext& context_;
  Machine& machine_;
  base::Instant compares_builds_at_;
  base::Term confirming_term_;
  std::set<CrashGate::Step> confirmed_;  // appended in that term, and not yet applied
};

}  // namespace service
