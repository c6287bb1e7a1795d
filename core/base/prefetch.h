// core/base/prefetch.h: lets the processor load several lines of memory at once.
//
// It helps before a search in which each entry says where the next one begins. The processor would otherwise wait for one line after another.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace base::inline lockstep_internal {

inline void prefetch(std::string_view bytes) {
  constexpr std::size_t kLineBytes = 64;
  constexpr std::size_t kLinesInFlight = 16;  // the processor finds the later ones by itself
  const std::size_t size = std::min(bytes.size(), kLinesInFlight * kLineBytes);
  for (std::size_t at = 0; at < size; at += kLineBytes) __builtin_prefetch(bytes.data() + at);
}

}  // namespace base
