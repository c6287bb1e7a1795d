#include "core/service/recovery/work_retry.h"

#include <utility>

#include "core/node/parse.h"
#include "core/service/protocol.h"
#include "core/service/recovery/recovery.h"

namespace service::inline lockstep_internal {

void WorkRetry::start(rpc::UnaryCall& call, std::string command) {
  if (call_ != nullptr) return call.fail(failure(rpc::StatusCode::aborted, "another retry is under way; try again after it"));
  call_ = &call;
  command_ = std::move(command);
  call.on_cancel(*this);
  round_.follow(node::peers_of(context_.replica.configuration(), context_.machine.member()));
  round_.ask(kPeerCrashPath, {}, context_.config.election_timeout);
}

void WorkRetry::on_round_over(std::vector<node::PeerResponse> responses) {
  rpc::UnaryCall& call = *std::exchange(call_, nullptr);
  if (context_.is_stopped) return call.fail(status_of(node::ErrorId::stopped));
  for (const node::PeerResponse& response : responses) {
    lockstep::CrashReport report;
    const bool has_responded = response.answer && node::parse(report, *response.answer);
    if (has_responded && report.build() == context_.machine.crash_gate().build()) continue;
    return call.fail(failure(rpc::StatusCode::failed_precondition,
                             "member " + to_text(response.member) + (has_responded ? " runs another build" : " does not respond") +
                                 ", and would diverge if only some members have the fix; finish the deployment, or pass "
                                 "--allow-other-builds if all members have it"));
  }
  writes_.take(context_, writes_).start(call, command_);
}

void WorkRetry::on_cancelled() {
  round_.stop();
  call_ = nullptr;
}

}  // namespace service
