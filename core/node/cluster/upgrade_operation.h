// core/node/cluster/upgrade_operation.h: serves one call of lockstep.Upgrades that concerns all members (upgrade_service.h).
//
//   idle -> polling -> idle                  for the status, or for a finalization that is refused
//   idle -> polling -> finalizing -> idle
//
// Invariant: no member is finalized unless the poll has found no obstacle (finalization.h). This member finalizes itself last, and only if
// the others have confirmed. So an operation that fails or is cancelled leaves it waiting.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/api/upgrade.pb.h"
#include "core/node/cluster/finalization.h"
#include "core/node/forwarding/peer_round.h"
#include "core/node/pool.h"
#include "core/node/request/context.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

// Lets the cluster rise to the build of this process. Has no effect, and returns false, if the request is for another build.
bool finalize_process(Context& context, const lockstep::FinalizeRequest& request);

class UpgradeOperation final : private rpc::CallCancelled {
 public:
  UpgradeOperation(Context& context, Pool<UpgradeOperation>& pool)
      : context_(context), pool_(pool), round_(context.world, io::call_to<&UpgradeOperation::on_round_over>(this)) {}

  // Responds to the call later, and then returns to the pool. Without `finalize` it only lists the members.
  void start(rpc::UnaryCall& call, std::optional<lockstep::FinalizeRequest> finalize);

 private:
  enum class Stage : std::uint8_t { idle, polling, finalizing };

  void on_round_over(const std::vector<PeerResponse>& responses);
  void on_cancelled() override;
  void on_polled(const std::vector<PeerResponse>& responses);
  void on_others_finalized(const std::vector<PeerResponse>& responses);
  rpc::UnaryCall& finish();

  Context& context_;
  Pool<UpgradeOperation>& pool_;
  PeerRound round_;
  Stage stage_ = Stage::idle;
  rpc::UnaryCall* call_ = nullptr;  // null exactly while it is idle
  std::optional<lockstep::FinalizeRequest> finalize_;
  MemberUpgrades members_;  // those of the configuration at the start
};

}  // namespace node
