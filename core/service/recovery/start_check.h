// core/service/recovery/start_check.h: drives a starting member's BuildCheck (state/build_check.h), and compares its functions with its rows.
//
//   waiting (for the replay or a snapshot) -> comparing -> passed -> trusted, once the member serves
//                                              ^       |  -> the member stops
//                                              +-------+ the first snapshot
//
// A function cannot be compared with the previous build's, so a build that is not trusted yet visits all rows (state/function_check.h).
// A member that joins or lags gets its rows only later, so it also compares the first snapshot that arrives before it serves. It compares no
// further one, or it might never catch up with a busy cluster. But any snapshot ends the trust, so the next start compares its rows.
//
// Only `trusted` is noted for the next process. So if this one dies in any other state, the next one compares again.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/service/request/call_context.h"
#include "core/service/state/function_check.h"

namespace service::inline lockstep_internal {

class StartCheck final {
 public:
  // `on_passed` is called on a turn of its own, and again after a snapshot has passed.
  StartCheck(CallContext& context, std::function<void()> on_passed);
  ~StartCheck() { stop(); }

  // Calls `serve` when the check is over. Requires: no turn has ended since the constructor.
  void delay_serving(std::function<void()> serve) { serve_ = std::move(serve); }
  // The member has caught up with its cluster.
  void on_serving();
  void stop();

 private:
  void on_timer();
  void retry_after(base::Duration delay) { context_.world.clock.arm(timer_, context_.world.clock.now() + delay); }
  void on_store_replaced();
  // These two return the message for a mismatch, or an empty string.
  std::string check_samples();
  std::string compare_some();
  void show_progress(const FunctionCheck& comparison);
  bool is_about_to_upgrade() const;

  CallContext& context_;
  const std::function<void()> on_passed_;
  std::function<void()> serve_;
  base::Instant serves_by_;

  bool must_compare_ = false;  // the current store
  bool must_compare_snapshot_ = false;
  bool has_matched_ = false;  // all rows of the last comparison
  std::optional<FunctionCheck> comparison_;
  base::Instant compares_since_;
  base::Instant logs_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
