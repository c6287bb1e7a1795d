// core/etcd/maintenance/initial_check.h: the feature gate InitialCorruptCheck (behaviour reference §8.3).
//
// A restarted member compares its key hash with those of the other members before it serves clients.
//   own hash -> the other members' hashes at the same revision -> done
//
// Only a different hash at the same compact revision is a mismatch. Members that are silent, lag, or have compacted further are ignored.
#pragma once

#include <optional>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/errors.h"
#include "core/etcd/maintenance/hash_run.h"
#include "core/node/forwarding/peer_round.h"

namespace etcd::inline lockstep_internal {

class InitialCheckListener {
 public:
  // Called on a separate turn. After an error this member must not serve clients.
  virtual void on_initially_checked(base::Status status) = 0;

 protected:
  ~InitialCheckListener() = default;
};

class InitialCheck final : private HashRunListener, private node::PeerRoundListener {
 public:
  InitialCheck(ServiceContext& context, InitialCheckListener& listener);

  void start();  // once
  // Does not notify the listener. May be called from within a step of the check.
  void stop() {
    run_.stop();
    round_.stop();
  }

 private:
  void on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash) override;
  void on_round_over(std::vector<node::PeerResponse> answers) override;

  ServiceContext& context_;
  InitialCheckListener& listener_;
  node::SliceQueue slices_;
  HashRun run_;
  node::PeerRound round_;
  std::optional<mvcc::KvHash> own_;
};

}  // namespace etcd
