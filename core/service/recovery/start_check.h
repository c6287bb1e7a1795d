// core/service/recovery/start_check.h: drives a starting member's BuildCheck (state/build_check.h), and samples its indexes and migrations.
//
//   waiting (for the replay or a snapshot) -> sampling -> passed -> over
//                                                      -> the member stops
//
// A function cannot be compared with the previous build's. So the sample takes rows and entries from the whole key range of each index.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class StartCheck final : private io::Timer {
 public:
  // `on_passed` is called on a turn of its own.
  StartCheck(CallContext& context, std::function<void()> on_passed);
  ~StartCheck() { stop(); }

  // Calls `serve` when the check is over. Requires: no turn has ended since the constructor.
  void delay_serving(std::function<void()> serve) { serve_ = std::move(serve); }
  void stop() { context_.world.clock.disarm(*this); }

 private:
  void on_timer() override;
  void retry_after(base::Duration delay) { context_.world.clock.arm(*this, context_.world.clock.now() + delay); }
  bool sample_indexes();
  bool sample_migrations();
  bool is_about_to_upgrade() const;

  CallContext& context_;
  const std::function<void()> on_passed_;
  std::function<void()> serve_;

  // Each index has two parts: its table and its entries. Each migration is one further part.
  std::size_t part_ = 0;
  std::uint64_t sampled_count_ = 0;  // in that part
  std::string last_key_;
  std::string changed_migration_;  // the message for one that does not match its function
  base::Instant serves_by_;
};

}  // namespace service
