// core/etcd/maintenance/initial_check.h: the gate InitialCorruptCheck: a member that starts again compares its keys with those of the others before it
// serves clients (behaviour reference §8.3).
//   own hash -> those of the others at the same revision -> over
//
// Only who has another hash at the same compacted revision differs. Who is silent, lags, or has compacted more says nothing.
#pragma once

#include <optional>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/forwarding/peer_round.h"
#include "core/etcd/maintenance/hash_run.h"

namespace etcd {

class InitialCheckListener {
 public:
  // On a turn of its own. An error: this member must not serve.
  virtual void on_initially_checked(base::Status status) = 0;

 protected:
  ~InitialCheckListener() = default;
};

class InitialCheck final : private HashRunListener, private PeerRoundListener {
 public:
  InitialCheck(ServiceContext& context, InitialCheckListener& listener);

  void start();  // once
  // The listener hears nothing. May be called from within a step of it.
  void stop() {
    run_.stop();
    round_.stop();
  }

 private:
  void on_hash(const tl::expected<mvcc::KvHash, ErrorId>& hash) override;
  void on_round_over(std::vector<PeerResponse> answers) override;

  ServiceContext& context_;
  InitialCheckListener& listener_;
  SliceQueue slices_;
  HashRun run_;
  PeerRound round_;
  std::optional<mvcc::KvHash> own_;
};

}  // namespace etcd
