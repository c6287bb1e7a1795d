// apps/lib/hosting/replay/replay_listener.h: follows a replayed member, turn by turn.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/node/gateway/gateway_observer.h"
#include "io/observer.h"
#include "io/recording/context.h"

namespace hosting::inline lockstep_internal {

// A listener runs in the replay's child process. Only the result of findings() reaches the parent.
class ReplayListener : public io::recording::TrafficObserver {
 public:
  enum class Step : std::uint8_t { started, ready, crashed, probe_reached, logged };

  virtual ~ReplayListener() = default;

  // `at` is the time since the start of the process. Return false to end the replay before this turn.
  virtual bool on_next_turn(std::uint64_t turn, base::Duration at) = 0;
  virtual void on_step(Step step, std::string_view text) = 0;
  virtual void on_event(const io::Event& /*event*/) {}
  virtual std::string findings() { return {}; }
  virtual node::GatewayObserver* gateway_observer() { return nullptr; }
};

}  // namespace hosting
