// core/service/leader/drop_eraser.h: the leader proposes one entry for each dropped table that still has rows.
//
// It waits for feature level 23. The tables are all of its state, so a new leader goes on where the last one has stopped.
#pragma once

#include "core/node/request/background_task.h"
#include "core/node/request/reconciler.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class DropEraser final : public node::BackgroundTask {
 public:
  explicit DropEraser(CallContext& context) : context_(context) {}
  ~DropEraser() override { stop(); }

  void on_leader(base::MemberId leader) override;
  void stop() override;

 private:
  void on_timer();
  void pause_erasing();

  CallContext& context_;
  node::Reconciler step_{context_, [this](const node::Reconciler::Result& /*result*/) { pause_erasing(); }};
  bool is_stopped_ = false;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
