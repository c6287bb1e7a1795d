// core/replica/proposal_quota.h: divides the limit on unapplied proposals fairly among connections.
//
// A single connection may use the whole limit. But its proposals beyond a quarter of the limit do not count against other connections that
// hold less than a quarter each. Uncommitted proposals count too, because they commit before any later proposal.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "core/base/assert.h"

namespace replica::inline lockstep_internal {

class ProposalQuota {
 public:
  explicit ProposalQuota(std::uint64_t count) : count_(count), quarter_(std::max<std::uint64_t>(count / 4, 1)) {}

  // Connection 0 means no connection, and is not counted.
  void take(std::uint64_t connection) {
    if (connection == 0) return;
    if (held_[connection]++ >= quarter_) ++surplus_;
  }
  void give_back(std::uint64_t connection) {
    if (connection == 0) return;
    const auto found = held_.find(connection);
    ASSERT(found != held_.end());
    if (--found->second >= quarter_) --surplus_;
    if (found->second == 0) held_.erase(found);
  }

  // The number of pending proposals at which this connection's next one is refused.
  std::uint64_t open_to(std::uint64_t connection) const {
    const auto found = held_.find(connection);
    return found != held_.end() && found->second >= quarter_ ? count_ : count_ + surplus_;
  }

 private:
  const std::uint64_t count_;
  const std::uint64_t quarter_;
  std::map<std::uint64_t, std::uint64_t> held_;  // by connection; no value is zero
  std::uint64_t surplus_ = 0;                    // the sum of what connections hold beyond a quarter
};

}  // namespace replica
