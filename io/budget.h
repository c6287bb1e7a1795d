// io/budget.h: accounts for the work of one event loop turn, in estimated time.
//
// One thread serves all clients, so all work on the loop that grows with the data is charged to the turn's budget. The lowest layers charge
// it. The code that drives them in steps stops when the budget is spent, and continues on a later turn. Each task may do one small step
// even if the budget is already spent, so that no task starves.
//
// The cost of each kind of work is fixed. Where work is split depends only on the work, never on a clock, so that a run is repeatable.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/time.h"

namespace io::inline lockstep_internal {

enum class Work : std::uint8_t;  // work_list.h
inline constexpr std::size_t kWorkSlots = 16;

// A kind of work that an application defines.
struct OwnWork {
  static constexpr std::size_t kSlots = 8;
  std::uint8_t slot = 0;  // unique within the application, and below kSlots
  const char* name = nullptr;
  std::int64_t price = 0;  // as price_of() gives it
};
constexpr std::int64_t price_of(const OwnWork& kind) { return kind.price; }

// No turn may take longer.
inline constexpr base::Duration kTurnMax = std::chrono::milliseconds(10);
// The share of a turn for long work. It is a quarter, because several kinds of work run in one turn and each does at least one step.
inline constexpr base::Duration kTurnShare = kTurnMax / 4;

class Budget {
 public:
  // Defined in work_list.h, beside the prices.
  inline void pay(Work kind, std::uint64_t count = 1);
  void pay(const OwnWork& kind) {
    own_[kind.slot].name = kind.name;
    ++own_[kind.slot].count;
    ++steps_;
    spent_ += base::Duration(kind.price);
  }

  // Whether long work should yield.
  bool is_spent() const { return spent_ >= kTurnShare; }

  // These return what has been charged since the turn began.
  base::Duration spent() const { return spent_; }
  std::uint64_t count(Work kind) const { return counts_[static_cast<std::size_t>(kind)]; }
  // The units charged, of all kinds except kilobytes.
  std::uint64_t steps() const { return steps_; }

  // Called by the loop.
  void begin_turn() { *this = Budget(); }

 private:
  friend std::string to_text(const Budget& budget);
  struct OwnCount {
    const char* name = nullptr;
    std::uint64_t count = 0;
  };

  base::Duration spent_{};
  std::uint64_t steps_ = 0;
  std::array<std::uint64_t, kWorkSlots> counts_{};
  std::array<OwnCount, OwnWork::kSlots> own_{};
};

// Returns a text such as "key_seen 12000, row_read 250", which is empty if nothing was charged.
std::string to_text(const Budget& budget);

}  // namespace io
