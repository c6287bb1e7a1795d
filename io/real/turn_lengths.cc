#include "io/real/turn_lengths.h"

#include <algorithm>

namespace io::real::inline lockstep_internal {

void TurnLengths::add(base::Duration length) {
  longest_ = std::max(longest_, length);
  std::size_t which = 0;
  for (base::Duration up_to = kFirst; which + 1 < kCounts && length > up_to; up_to *= 2) ++which;
  ++counts_[which];
}

std::string TurnLengths::to_text() const {
  std::string text;
  for (std::size_t i = 0; i < kCounts; ++i) {
    if (counts_[i] == 0) continue;
    if (!text.empty()) text += ' ';
    const auto up_to = std::chrono::duration_cast<std::chrono::microseconds>(kFirst * (1LL << i));
    text += i + 1 == kCounts ? "longer" : std::to_string(up_to.count()) + "us";
    text += ':' + std::to_string(counts_[i]);
  }
  return text;
}

void tell_if_long(base::Duration length, const Budget& done, io::Observer& observer) {
  constexpr base::Duration kLong = std::chrono::milliseconds(100);
  if (length <= kLong) return;
  const std::string took = std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(length).count()) + "ms";
  const std::string work = to_text(done);
  observer.log(Level::warn, "slow event loop turn delayed all requests; the machine may be overloaded", {{"took", took}, {"work", work}});
}

}  // namespace io::real
