// core/service/recovery/crash_reporter.h: gets the crashes of this member's earlier processes counted (crash/own_crashes.h).
//
// The member serves clients only afterwards, so one request cannot kill it again and again.
#pragma once

#include "core/node/request/reconciler.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class CrashReporter final {
 public:
  explicit CrashReporter(CallContext& context);
  CrashReporter(const CrashReporter&) = delete;
  CrashReporter& operator=(const CrashReporter&) = delete;
  ~CrashReporter() { stop(); }

  // Implements node::RunningApplication::begin_initial_check().
  bool delay_serving(io::Completion& done);
  void stop();

 private:
  void on_timer();
  void count_crash();
  void on_count_applied(const node::Reconciler::Result& result);
  OwnCrashes& crashes() const { return context_.machine.own_crashes(); }

  CallContext& context_;
  io::Completion* delayed_ = nullptr;
  bool is_over_ = false;     // all crashes are counted; final
  bool is_counted_ = false;  // the first one is, and the next turn removes its record
  node::Reconciler counter_{context_, [this](const node::Reconciler::Result& result) { on_count_applied(result); }};
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
