// core/replica/proposal_quota.h: who holds how many of the gate's places, for proposals that wait to be applied.
//
// Whoever is alone may fill all of them. But what a connection holds beyond a quarter takes no place from the others: as long as they hold
// less than that each, they find as much room as if it had kept to its quarter. What has not been agreed on yet counts as well: it will be
// before anything that is proposed behind it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "core/base/assert.h"

namespace replica {

class ProposalQuota {
 public:
  explicit ProposalQuota(std::uint64_t count) : count_(count), quarter_(std::max<std::uint64_t>(count / 4, 1)) {}

  // `connection` 0: nobody's, and not counted.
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

  // So many proposals may wait before the next one of this connection is refused.
  std::uint64_t open_to(std::uint64_t connection) const {
    const auto found = held_.find(connection);
    return found != held_.end() && found->second >= quarter_ ? count_ : count_ + surplus_;
  }

 private:
  const std::uint64_t count_;
  const std::uint64_t quarter_;
  std::map<std::uint64_t, std::uint64_t> held_;  // by connection; none of them is zero
  std::uint64_t surplus_ = 0;                    // held beyond a quarter, of all connections
};

}  // namespace replica
