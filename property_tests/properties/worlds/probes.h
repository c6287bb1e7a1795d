// property_tests/properties/worlds/probes.h: the smallest users of each interface, which write down what happened to them.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "io/clock.h"
#include "io/completion.h"
#include "io/loop.h"

namespace property_tests::worlds {

using Action = std::function<void()>;

// A timer, a hook and a completion that do what the test says.
struct TimerProbe final : io::Timer {
  explicit TimerProbe(Action on_fire = {}) : io::Timer([this] { on_timer(); }), action(std::move(on_fire)) {}
  void on_timer() {
    ++fired;
    if (action) action();
  }
  Action action;
  int fired = 0;
};

struct HookProbe final : io::EndOfTurn {
  explicit HookProbe(Action on_call = {}) : io::EndOfTurn([this] { on_end_of_turn(); }), action(std::move(on_call)) {}
  void on_end_of_turn() {
    ++called;
    if (action) action();
  }
  Action action;
  int called = 0;
};

struct CompletionProbe final : io::Completion {
  explicit CompletionProbe(Action on_complete = {}) : action(std::move(on_complete)) {}
  void complete(base::Status answer) override {
    ++completed;
    status = std::move(answer);
    if (action) action();
  }
  Action action;
  int completed = 0;
  base::Status status;
};

// Runs `body` inside a turn of the member that owns `clock`: as a timer that is due.
class InTurn {
 public:
  InTurn(io::Clock& clock, Action body) : timer_(std::move(body)) { clock.arm(timer_, clock.now()); }
  bool is_done() const { return timer_.fired > 0; }

 private:
  TimerProbe timer_;
};

}  // namespace property_tests::worlds
