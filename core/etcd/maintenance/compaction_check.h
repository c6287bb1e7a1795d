// core/etcd/maintenance/compaction_check.h: the feature gate CompactHashCheck (behaviour reference §8.3).
//
// The leader compares the hashes that members kept from their latest compactions (state/compactor.h), so no member has to read its store.
// It starts with the newest compaction and goes back until it finds one for which every member has a hash.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "core/etcd/request/service_context.h"
#include "core/node/maintenance/leader_check.h"
#include "storage/mvcc/hash.h"

namespace etcd::inline lockstep_internal {

class CompactionCheck final : public node::LeaderCheck {
 public:
  explicit CompactionCheck(ServiceContext& context);

 private:
  ServiceContext& context_;

  void begin_check() override;
  void on_answers(const std::vector<node::PeerResponse>& answers) override;
  void break_off() override { to_check_.clear(); }
  void request_next_hash();

  std::deque<mvcc::KvHash> to_check_;  // the newest last
  std::int64_t checked_ = -1;          // the newest revision at which all members were compared
  std::int64_t asked_count_ = 0;       // in this check
};

}  // namespace etcd
