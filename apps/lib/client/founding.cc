#include "apps/lib/client/founding.h"

#include <chrono>
#include <optional>
#include <string_view>

#include "apps/lib/client/client_world.h"
#include "core/node/server/founding_port.h"
#include "core/rpc/client.h"

namespace client::inline lockstep_internal {

namespace {

// A member that has data, but no quorum, opens its socket after three election timeouts.
constexpr base::Duration kFoundingCallTimeout = std::chrono::seconds(5);

struct FoundingCall final : rpc::ClientCall {
  void on_message(std::string_view /*response*/) override {}
  void on_status(const rpc::Status& result) override { status = result; }
  std::optional<rpc::Status> status;
};

}  // namespace

base::Status request_founding(const io::Address& socket) {
  const base::Result<std::unique_ptr<ClientWorld>> made = ClientWorld::make(nullptr);
  if (!made) return base::fail(made.error());
  ClientWorld& world = **made;
  FoundingCall call;
  rpc::Channel channel(world.world(), socket, {}, nullptr);
  rpc::CallOptions options;
  options.deadline = world.world().clock.now() + kFoundingCallTimeout;
  channel.unary(node::kFoundPath, {}, options, call);
  while (!call.status) world.run_turn(kFoundingCallTimeout);

  const rpc::Status& status = *call.status;
  if (status.code == rpc::StatusCode::ok) return {};
  if (status.code == rpc::StatusCode::unimplemented) return base::fail(base::Code::invalid, "this member already belongs to a cluster");
  return base::fail(status.code == rpc::StatusCode::failed_precondition ? base::Code::invalid : base::Code::unavailable, status.message);
}

}  // namespace client
