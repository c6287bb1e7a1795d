// core/etcd/tracing/slowest_requests.h: the requests of the last hour that took longest, with their steps, whatever an operator calls slow.
//
// What holds one request up holds up others: of those that ended within the same second the slowest stands for all. Of each ten minutes there are ten.
// A request that is quicker than those costs a comparison. Some 40 KB.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace etcd {

struct SlowRequest {
  base::Instant ended;
  base::Duration took{};
  std::string method;        // `Put`
  std::string content;       // its keys, and no values; empty for what may be secret
  std::string steps;         // request_steps.h
  std::string failure;       // empty: it went well
  std::uint64_t others = 0;  // for which it stands
};

class SlowestRequests {
 public:
  static constexpr std::size_t kOfEach = 10;
  static constexpr base::Duration kLeast = std::chrono::milliseconds(1);  // what is no longer is never slow
  static constexpr base::Duration kPart = std::chrono::minutes(10);
  static constexpr std::size_t kParts = 6;
  static constexpr std::size_t kTextBytesMax = 300;  // of each text

  // Only a request that took longer is among them.
  base::Duration bound(base::Instant now) {
    if (now >= part_ends_) begin_part(now);
    return bound_;
  }
  // Whether it has a place. If not it may count as one of the others.
  bool wants(base::Instant ended, base::Duration took);
  // Requires: wants().
  void add(SlowRequest request);
  // The slowest first.
  std::vector<const SlowRequest*> all(base::Instant now);

 private:
  struct Part {
    base::Instant began;
    std::vector<SlowRequest> requests;  // the slowest first
  };
  void begin_part(base::Instant now);
  void forget(base::Instant now);

  std::deque<Part> parts_;   // the oldest first
  base::Instant part_ends_;  // the last one; before the first there is none
  base::Duration bound_ = kLeast;
};

}  // namespace etcd
