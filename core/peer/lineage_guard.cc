#include "core/peer/lineage_guard.h"

#include <utility>

#include "core/peer/network.h"
#include "core/rpc/client.h"

namespace peer::inline lockstep_internal {

void add_claim(const LineageGuard* guard, base::MemberId callee, rpc::CallOptions& options) {
  std::string claim = guard != nullptr ? guard->claim(callee) : std::string();
  if (!claim.empty()) options.metadata.emplace_back(kLineageName, std::move(claim));
}

// The guard travels with the network, so that no caller of a peer can forget it.
void add_claim(const io::World& world, rpc::CallOptions& options) {
  const auto* const network = dynamic_cast<const Network*>(&world.network);
  if (network != nullptr) add_claim(network->lineage_guard(), base::MemberId::none, options);
}

}  // namespace peer
