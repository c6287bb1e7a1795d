// core/etcd/maintenance/compaction_check.h: the gate CompactHashCheck: the leader compares the hashes that members have kept of their newest
// compactions (behaviour reference §8.3; state/compactor.h). Nobody reads his store for that.
//   newest compaction -> the others' hashes of it -> the one before, until there is one that everybody has -> the next check in time
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "core/etcd/maintenance/leader_check.h"
#include "storage/mvcc/hash.h"

namespace etcd {

class CompactionCheck final : public LeaderCheck {
 public:
  explicit CompactionCheck(ServiceContext& context);

 private:
  void begin_check() override;
  void on_answers(const std::vector<PeerResponse>& answers) override;
  void break_off() override { to_check_.clear(); }
  void ask_next();

  std::deque<mvcc::KvHash> to_check_;  // the newest last
  std::int64_t checked_ = -1;          // the newest revision that everybody was compared at
  std::int64_t asked_count_ = 0;       // in this check
};

}  // namespace etcd
