// sim/etcd/kv/removals.h: reports how far each member has removed compacted rows, so that physical compactions can be checked.
#pragma once

#include <cstdint>
#include <optional>

namespace sim::etcd::inline lockstep_internal {

class Removals {
 public:
  struct State {
    std::uint64_t life = 0;    // identifies the reporting process on that machine
    std::int64_t cleared = 0;  // rows compacted up to this revision are gone from its files; 0: unknown
  };
  // Returns nullopt if no member runs on that machine.
  virtual std::optional<State> removal_on(std::uint32_t machine) const = 0;

 protected:
  ~Removals() = default;
};

}  // namespace sim::etcd
