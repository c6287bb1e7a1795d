// io/real/loop.h: one thread, one epoll set, and the order of things within a turn.
//
//   wait -> read the clocks -> inputs -> due timers -> hooks of this turn -> end-of-turn hooks -> hand-off -> wait
//
// All inputs that one wait returned are one turn, unless they are too much work for it: then the next turns have the rest, before anybody
// waits again. Sources are named by an id, not by address: an input that was
// already fetched for a source destroyed meanwhile finds nobody and is dropped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "io/hooks.h"
#include "io/loop.h"
#include "io/real/clock.h"
#include "io/real/descriptor.h"
#include "io/real/turn_lengths.h"

namespace io::real::inline lockstep_internal {

// Whoever receives inputs: a stream, a listener, the way back from a helper thread.
class Source {
 public:
  // `events` as epoll reports them; 0 when called because of again(). May retire any source, itself included.
  virtual void on_ready(std::uint32_t events) = 0;

 protected:
  ~Source() = default;
};

struct SourceId {
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;  // 0: nobody
  friend bool operator==(SourceId, SourceId) = default;
};

class RealLoop final : public io::Loop {
 public:
  explicit RealLoop(RealClock& clock);

  void at_end_of_turn(EndOfTurn& hook) override { end_of_turn_.ask(hook); }
  void on_next_turn(EndOfTurn& hook) override { next_turn_.ask(hook); }

  // One turn: waits for the first input or timer, at most `wait_max` (negative: for ever), and handles what there is.
  // What was asked for outside any turn is treated as asked for in a turn that ends first.
  void run_turn(base::Duration wait_max);
  // Of the turn before, while none runs: budget() says what it did.
  base::Duration last_length() const { return last_length_; }
  const TurnLengths& lengths() const { return lengths_; }

  // --- for the devices of this world ---
  SourceId enroll(Source& source);
  // Nothing is called any more. The caller closes its descriptor, which takes it out of the epoll set.
  void retire(SourceId id);
  bool is_enrolled(SourceId id) const;
  // Delivers `events` of `fd` to `id`. A source may watch one descriptor after another. False, with errno: the system has no more watches.
  [[nodiscard]] bool try_watch(SourceId id, int fd, std::uint32_t events);
  // For what a process cannot do without: ends it where try_watch() fails (shortage.h).
  void watch(SourceId id, int fd, std::uint32_t events);
  void watch_other(SourceId id, int fd, std::uint32_t events);  // changes what is watched for
  // Calls on_ready(0) on the next turn, which does not wait then. A retired source is not called.
  void again(SourceId id) { again_.push_back(id); }
  // Calls `hook` when this turn is over, after the last end-of-turn hook: where a batch goes to a helper thread.
  void at_hand_off(EndOfTurn& hook) { hand_off_.ask(hook); }

 private:
  struct Slot {
    Source* source = nullptr;  // null while free
    std::uint32_t generation = 1;
    std::uint32_t next_free = 0;
  };

  struct Input {
    SourceId id;
    std::uint32_t events = 0;
  };

  void forget(EndOfTurn& hook) override;
  void wait(base::Duration wait_max);
  int wait_milliseconds(base::Duration wait_max) const;
  void deliver(SourceId id, std::uint32_t events);
  void finish_turn();

  RealClock& clock_;
  TurnLengths lengths_;
  base::Duration last_length_{};
  Descriptor epoll_;
  std::vector<Slot> slots_;
  std::uint32_t first_free_ = kNoSlot;
  static constexpr std::uint32_t kNoSlot = ~std::uint32_t{0};

  std::vector<Input> inputs_;     // of the last wait
  std::size_t next_input_ = 0;    // of them; those before it were delivered
  Hooks end_of_turn_{*this};
  Hooks hand_off_{*this};
  Hooks next_turn_{*this};
  Hooks this_turn_{*this};  // next_turn_ of the turn before
  std::vector<SourceId> again_;
  std::vector<SourceId> again_now_;  // again_ of the turn before
};

}  // namespace io::real
