// core/node/tracing/slowest_requests.h: keeps the slowest requests of the last hour with their steps, regardless of the thresholds for
// logging.
//
// One stall usually delays many requests, so only the slowest of those that ended in the same second is kept. Ten requests are kept for
// each ten minutes, about 40 KB in total. A faster request costs one comparison.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace node::inline lockstep_internal {

struct SlowRequest {
  base::Instant ended;
  base::Duration took{};
  std::string method;        // `Put`
  std::string content;       // its keys, and no values; empty for what may be secret
  std::string steps;         // request_steps.h
  std::string failure;       // empty on success
  std::uint64_t others = 0;  // further slow requests that ended in the same second
};

class SlowestRequests {
 public:
  static constexpr std::size_t kOfEach = 10;
  static constexpr base::Duration kLeast = std::chrono::milliseconds(1);  // a request up to this long is never slow
  static constexpr base::Duration kPart = std::chrono::minutes(10);
  static constexpr std::size_t kParts = 6;
  static constexpr std::size_t kTextBytesMax = 300;  // the size limit of each text

  // Only a request that takes longer than this can be kept.
  base::Duration bound(base::Instant now) {
    if (now >= part_ends_) begin_part(now);
    return bound_;
  }
  // Whether the request would be kept. If not, it may still be counted in another request's `others`.
  bool wants(base::Instant ended, base::Duration took);
  // Requires: wants().
  void add(SlowRequest request);
  // Returns the kept requests, the slowest first.
  std::vector<const SlowRequest*> all(base::Instant now);

 private:
  struct Part {
    base::Instant began;
    std::vector<SlowRequest> requests;  // the slowest first
  };
  void begin_part(base::Instant now);
  void forget(base::Instant now);

  std::deque<Part> parts_;   // the oldest first
  base::Instant part_ends_;  // end of the newest part
  base::Duration bound_ = kLeast;
};

}  // namespace node
