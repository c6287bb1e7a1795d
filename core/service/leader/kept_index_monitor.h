// core/service/leader/kept_index_monitor.h: drives a member's KeptIndexCheck (state/kept_indexes.h) in the background.
//
// Only the leader's result decides. Every member checks, so that an operator learns of an untrue claim at the first one that runs the new
// build, and so that a new leader has its result already.
#pragma once

#include <set>
#include <string>

#include "core/node/request/background_task.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class KeptIndexMonitor final : public node::BackgroundTask {
 public:
  explicit KeptIndexMonitor(CallContext& context) : context_(context) {}

  void start() override;
  void stop() override { timer_.disarm(); }

 private:
  void on_timer();
  void log_faults();

  CallContext& context_;
  std::set<std::string> logged_faults_;  // those that still exist
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
