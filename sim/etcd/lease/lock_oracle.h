// sim/etcd/lease/lock_oracle.h: a lock has one owner at a time, in true time.
//
// That holds among clients which own it no longer than they know their leases to stand. Whose lease somebody has ended, or may have, owns
// nothing any more.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "sim/verdict.h"

namespace sim::etcd::inline lockstep_internal {

class LockOracle {
 public:
  static constexpr std::string_view kName = "locks";
  explicit LockOracle(Findings& findings) : findings_(findings) {}

  // From now on, and until then at most.
  void on_held(const std::string& lock, const OperationName& owner, base::Duration now, base::Duration until);
  // It takes the lock for its own, and was told that its lease stands, when it asked then.
  void on_extended(const std::string& lock, const OperationName& owner, base::Duration asked, base::Duration until);
  void on_left(const std::string& lock, const OperationName& owner);
  // Somebody asks for the end of the lease that this owner has, or will have.
  void on_ended(const OperationName& owner) { ended_.insert(owner); }

  void accuse(const OperationName& owner, const std::string& what);
  std::uint64_t held() const { return held_; }  // how often any was

 private:
  struct Held {
    OperationName owner;
    base::Duration since{};
    base::Duration until{};
  };
  Findings& findings_;
  std::map<std::string, Held> locks_;  // by name: who had each last
  std::set<OperationName> ended_;      // of whom nobody can say until when they own anything
  std::set<OperationName> late_;       // of these, who was given a lock nevertheless
  std::uint64_t held_ = 0;
};

}  // namespace sim::etcd
