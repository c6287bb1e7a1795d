// io/real/log_sampler.h: samples repeated log messages, so that they cannot fill the disk.
//
// For each level and message, the first 100 lines per second are written, then every 100th (behaviour reference §11.7). Messages are
// identified by a hash, so two may share a counter. Above level debug, each message is also limited to about 32 KiB per second.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "io/observer.h"

namespace io::real::inline lockstep_internal {

class LogSampler {
 public:
  static constexpr std::uint32_t kFirst = 100;
  static constexpr std::uint32_t kThereafter = 100;
  static constexpr std::size_t kBytesPerSecond = 32U << 10U;

  // `bytes` is the size of the line's fields.
  bool lets_pass(Level level, std::string_view message, base::Instant now, std::size_t bytes = 0) {
    constexpr base::Duration kSecond = std::chrono::seconds(1);
    std::uint32_t hash = 2166136261U + static_cast<std::uint32_t>(level);  // FNV-1a
    for (const char c : message) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
    Count& count = counts_[hash % counts_.size()];
    if (count.seen == 0 || now - count.since >= kSecond) count = {now, 0, 0};
    ++count.seen;
    if (count.seen > kFirst && (count.seen - kFirst) % kThereafter != 0) return false;
    if (level > Level::debug && count.bytes >= kBytesPerSecond) return false;
    count.bytes += bytes;
    return true;
  }

 private:
  struct Count {
    base::Instant since;
    std::uint32_t seen = 0;
    std::size_t bytes = 0;
  };
  std::array<Count, 1024> counts_{};
};

}  // namespace io::real
