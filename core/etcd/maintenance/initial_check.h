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
#include "io/callback.h"

namespace etcd::inline lockstep_internal {

// Called on a separate turn. After an error this member must not serve clients.
using OnInitiallyChecked = io::CallbackOf<void(base::Status status)>;

class InitialCheck final {
 public:
  InitialCheck(ServiceContext& context, OnInitiallyChecked on_checked);

  void start();  // once
  // No callback follows. May be called from within a step of the check.
  void stop() {
    run_.stop();
    round_.stop();
  }

 private:
  void on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash);
  void on_round_over(const std::vector<node::PeerResponse>& answers);

  ServiceContext& context_;
  const OnInitiallyChecked on_checked_;
  node::SliceQueue slices_;
  HashRun run_;
  node::PeerRound round_;
  std::optional<mvcc::KvHash> own_;
};

}  // namespace etcd
