// core/node/server/starting_probes.h: answers health probes on the metrics listeners while a member without data waits for its peers.
//
// That wait lasts until the operator starts enough members (core/peer/bootstrap_check.h), and a failed liveness probe must not get the
// process killed meanwhile. The same holds while a member repairs itself.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "core/node/repairs.h"
#include "core/node/server/early_client_listener.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class StartingProbes final : private rpc::HttpHandler {
 public:
  // Takes over these listeners of `early_listener` after a second, and returns them when it is destroyed. Earlier requests wait, as they do
  // at every start. With `repairs` the member is being repaired, and it takes them over at once. Requests other than probes are
  // refused with `reason`, unless that is empty. All arguments outlive it.
  StartingProbes(const io::World& world, EarlyClientListener& early_listener, std::vector<io::Address> addresses,
                 std::string_view reason = {}, const Repairs* repairs = nullptr);
  StartingProbes(const StartingProbes&) = delete;
  StartingProbes& operator=(const StartingProbes&) = delete;

 private:
  void on_timer();
  void handle(rpc::HttpCall& call) override;

  const io::World world_;
  const std::vector<io::Address> addresses_;
  const std::string_view reason_;
  const Repairs* const repairs_;
  std::unique_ptr<rpc::Server> server_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
