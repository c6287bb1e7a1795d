// core/service/recovery/work_retry.h: proposes an operator's command that lets failed work run, if all members run the same build.
//
// A fix changes what the handler does with exactly this input, so members with and without it would diverge.
//   idle -> polling -> idle: the call has failed, was cancelled, or has become a write
#pragma once

#include <string>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/node/request/write_operation.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class WorkRetry final : private rpc::CallCancelled {
 public:
  // Both outlive it.
  WorkRetry(CallContext& context, node::Pool<node::WriteOperation>& writes) : context_(context), writes_(writes) {}

  // Responds to the call, now or later.
  void start(rpc::UnaryCall& call, std::string command);

 private:
  void on_round_over(std::vector<node::PeerResponse> responses);
  void on_cancelled() override;

  CallContext& context_;
  node::Pool<node::WriteOperation>& writes_;
  node::PeerRound round_{context_.world, io::call_to<&WorkRetry::on_round_over>(this)};
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::string command_;
};

}  // namespace service
