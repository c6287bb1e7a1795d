// core/service/recovery/old_state.h: a member whose state is below its build's oldest_version() gets a snapshot, or refuses to run.
//
//   idle -> polling <-> resting -> idle: a snapshot has replaced the state
//                               -> the member stops: no peer has a newer state
//
// The member applies no command meanwhile (Machine::too_old_version()), so an earlier build can always take its place.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class OldStateRecovery final {
 public:
  explicit OldStateRecovery(CallContext& context);
  ~OldStateRecovery() { stop(); }

  // Serves kPeerSchemaPath. A leader sends the snapshot that the request asks for.
  std::optional<std::string> respond(std::string_view request);
  void stop();

 private:
  void on_timer();
  void on_round_over(const std::vector<node::PeerResponse>& responses);
  void wait_one_heartbeat();

  CallContext& context_;
  node::PeerRound round_{context_.world, io::call_to<&OldStateRecovery::on_round_over>(this)};
  std::optional<base::Instant> refuses_at_;  // unless a peer reports a newer state; nullopt: idle
  base::Instant hands_over_at_;
  std::size_t handover_count_ = 0;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
