// core/service/recovery/row_freer.h: deletes the dead rows of this member's store (state/tombstones.h), and its garbage when space is short.
//
//   idle -> a slice -> a rest of the same length -> a slice ... -> idle
//
// It works only while the store keeps up, and changes no hash. A start finds the rows that are left by their tombstones.
#pragma once

#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class RowFreer {
 public:
  explicit RowFreer(CallContext& context) : context_(context) {}

  // Call it after each entry.
  void on_applied() {
    if (!context_.machine.tables().dead_rows().is_empty()) wake();
  }
  // Call it now and then.
  void wake();
  void stop() { timer_.disarm(); }

 private:
  void on_timer();

  CallContext& context_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
