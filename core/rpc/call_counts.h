// core/rpc/call_counts.h: per-method counters and latencies of gRPC calls, for metrics.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"
#include "core/rpc/status.h"

namespace rpc::inline lockstep_internal {

// A histogram of call durations, with the default buckets of the Prometheus client libraries.
class CallTimes {
 public:
  static constexpr std::array<base::Duration, 11> kBounds = {
      std::chrono::milliseconds(5),    std::chrono::milliseconds(10),   std::chrono::milliseconds(25),   std::chrono::milliseconds(50),
      std::chrono::milliseconds(100),  std::chrono::milliseconds(250),  std::chrono::milliseconds(500),  std::chrono::milliseconds(1000),
      std::chrono::milliseconds(2500), std::chrono::milliseconds(5000), std::chrono::milliseconds(10000)};

  void add(base::Duration duration) {
    const auto bound = std::lower_bound(kBounds.begin(), kBounds.end(), duration);
    ++between_[static_cast<std::size_t>(bound - kBounds.begin())];
    sum_ += duration;
  }
  // The count of each bucket, not cumulative. The last one counts the durations above all bounds.
  const std::array<std::uint64_t, kBounds.size() + 1>& between() const { return between_; }
  base::Duration sum() const { return sum_; }

 private:
  std::array<std::uint64_t, kBounds.size() + 1> between_{};
  base::Duration sum_{};
};

struct CallCounts {
  std::uint64_t started = 0;
  std::uint64_t received = 0;  // messages, and their bytes
  std::uint64_t received_bytes = 0;
  std::uint64_t sent = 0;
  std::uint64_t sent_bytes = 0;
  std::array<std::uint64_t, 17> handled{};  // by status code; a call that its client abandoned counts as cancelled
  CallTimes times;                          // only with ServerOptions::times_calls

  void receive(std::size_t bytes) {
    ++received;
    received_bytes += bytes;
  }
  void send(std::size_t bytes) {
    ++sent;
    sent_bytes += bytes;
  }
  void end(StatusCode code) { ++handled[static_cast<std::size_t>(code)]; }
};

}  // namespace rpc
