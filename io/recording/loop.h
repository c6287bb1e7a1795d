// io/recording/loop.h: records and replays turns, end-of-turn and later-turn callbacks, and timers.
#pragma once

#include <cstdint>  // Debian 12's Abseil needs it, and does not include it

#include <absl/container/flat_hash_map.h>

#include <string_view>

#include "io/clock.h"
#include "io/hooks.h"
#include "io/loop.h"
#include "io/recording/context.h"
#include "io/recording/slots.h"

namespace io::recording::inline lockstep_internal {

class Loop final : public io::Loop {
 public:
  explicit Loop(Context& context);
  ~Loop() override;

  void at_end_of_turn(io::EndOfTurn& hook) override;
  void on_next_turn(io::EndOfTurn& hook) override;

  base::Instant now() const { return now_; }       // returns the time of the current turn
  bool is_in_turn() const { return is_in_turn_; }  // while recording
  // The inner world also charges kilobytes to the budget, for TLS. A replay charges the same amount.
  std::uint64_t paid();
  void pay_up_to(std::uint64_t kilobytes);

  // These functions are used while recording. The first input of a turn begins the turn.
  void begin();
  void input(Entry entry, std::uint64_t object, std::string_view bytes = {});

  // These functions are used during a replay.
  void begin(const Record& turn);
  void end_turn();
  bool run_later(std::uint64_t number);  // false: no such callback is pending

 private:
  struct Later {
    Later(Loop& of, std::uint64_t place) : loop(of), number(place) {}
    void on_inner_turn();
    Loop& loop;
    const std::uint64_t number;
    io::EndOfTurn* hook = nullptr;  // null: free
    io::EndOfTurn inner{[this] { on_inner_turn(); }};
  };
  void forget(io::EndOfTurn& hook) override;
  void on_inner_turn_ended();
  void open_turn();
  io::EndOfTurn& release(Later& later);

  Context& context_;
  base::Instant now_;
  bool is_in_turn_ = false;
  Hooks ending_{*this};
  Slots<Later> later_;
  absl::flat_hash_map<const io::EndOfTurn*, Later*> later_by_hook_;
  io::EndOfTurn inner_end_{[this] { on_inner_turn_ended(); }};
};

class Clock final : public io::Clock {
 public:
  Clock(Context& context, Loop& loop) : context_(context), loop_(loop) {}
  ~Clock() override;

  base::Instant now() const override { return loop_.is_in_turn() || context_.inner == nullptr ? loop_.now() : context_.inner->clock.now(); }
  base::WallTime wall_now() const override;
  base::Instant moment() const override;
  void arm(io::Timer& timer, base::Instant at) override;

  // Fires a timer during a replay. Returns false if no such timer is armed.
  bool fire(std::uint64_t number);

 private:
  struct Armed {
    Armed(Clock& of, std::uint64_t place) : clock(of), number(place) {}
    void on_inner_timer();
    Clock& clock;
    const std::uint64_t number;
    io::Timer* timer = nullptr;  // null: free
    io::Timer inner{[this] { on_inner_timer(); }};
  };
  void disarm(io::Timer& timer) override;
  io::Timer& release(Armed& armed);

  Context& context_;
  Loop& loop_;
  Slots<Armed> armed_;
};

}  // namespace io::recording
