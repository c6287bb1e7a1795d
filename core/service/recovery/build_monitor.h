// core/service/recovery/build_monitor.h: the leader forgets a handler's crashes once no member runs a build in which it has crashed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/node/cluster/agreement.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class BuildMonitor final : public node::Agreement {
 public:
  explicit BuildMonitor(CallContext& context);

 private:
  bool is_reached() const override { return machine_.tables().size(machine_.schema().crashes()) == 0; }
  std::optional<std::string> next(const std::vector<std::optional<std::string>>& answers) override;
  void on_agreed() override {}  // each member logs it

  Machine& machine_;
};

}  // namespace service
