// core/etcd/maintenance/hash_check.h: the periodic corruption check, --corrupt-check-time (behaviour reference §8.3).
//
// The leader compares the key hashes of all members at its current revision. Every member reads its whole store for that.
//   own hash -> the other members' hashes -> read index -> own hash again -> wait for the next check
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/etcd/errors.h"
#include "core/etcd/maintenance/hash_comparison.h"
#include "core/etcd/maintenance/hash_run.h"
#include "core/etcd/request/operations.h"
#include "core/etcd/request/service_context.h"
#include "core/node/maintenance/leader_check.h"

namespace etcd::inline lockstep_internal {

class HashCheck final : public node::LeaderCheck {
 public:
  explicit HashCheck(ServiceContext& context);

 private:
  ServiceContext& context_;

  class ReadIndex final : private ReadIndexWait {
   public:
    ReadIndex(ServiceContext& context, HashCheck& check) : ReadIndexWait(context), check_(check) {}
    using ReadIndexWait::begin_waiting;
    using ReadIndexWait::stop_waiting;

   private:
    void on_read_allowed() override { check_.run_.start(0); }
    void on_read_refused(node::ErrorId /*why*/) override { check_.over(); }
    HashCheck& check_;
  };

  void begin_check() override;
  void on_answers(const std::vector<node::PeerResponse>& answers) override;
  void break_off() override;
  void on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash);

  node::SliceQueue slices_;
  HashRun run_;
  ReadIndex read_index_;
  std::optional<mvcc::KvHash> before_;
  std::vector<PeerHash> others_;
};

}  // namespace etcd
