// core/etcd/tracing/busy_groups.h: finds the most requested key groups from a sample of the requests, in bounded memory.
//
// One request in 32 is sampled, at random intervals, so that a client's regular access pattern cannot hide a group. Each level of groups
// has 100 counters. A new group replaces the one with the lowest count, and inherits that count (Metwally, Agrawal, El Abbadi: "Efficient
// computation of frequent and top-k elements in data streams"). So no group is undercounted, and every group with 1 % of the requests is
// present. Counts halve every ten minutes, so old traffic fades out.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/etcd/tracing/key_groups.h"

namespace etcd::inline lockstep_internal {

class BusyGroups {
 public:
  static constexpr std::uint32_t kRequestsForOne = 32;
  static constexpr std::size_t kGroupsMax = 100;

  struct Requests {
    std::uint64_t all = 0;
    std::uint64_t writes = 0;
  };
  using Level = std::map<std::string, Requests, std::less<>>;

  // Whether to sample the request that starts now.
  bool draws() { return --until_next_ == 0 && draw_next(); }
  void add(std::string_view key, bool is_write, base::Instant now);

  const std::array<Level, kGroupLevels>& levels() const { return levels_; }
  const Requests& total() const { return total_; }

 private:
  bool draw_next();
  void age(base::Instant now);

  std::uint32_t until_next_ = 1;
  std::uint64_t state_ = 0;  // the state of the random interval generator
  std::array<Level, kGroupLevels> levels_;
  Requests total_;
  base::Instant halved_at_;
};

}  // namespace etcd
