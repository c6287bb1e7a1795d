#include "core/service/request/credential_checks.h"

#include <algorithm>
#include <expected>
#include <string>

#include "core/service/protocol.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

void CredentialChecks::add(CheckedCall& call, const rpc::CallContext& context, std::string_view caller) {
  if (!has_authenticator_ || call.is_linked()) return;
  call.context_ = &context;
  call.caller_ = caller;
  call.due_ = world_.clock.now() + kCredentialCheckInterval;
  calls_.push_back(call);
  if (!timer_.is_armed()) world_.clock.arm(timer_, calls_.front().due_);
}

void CredentialChecks::on_timer() {
  const base::Instant now = world_.clock.now();
  io::Slice slice = io::Slice::beside_others(world_.loop.budget());
  while (!calls_.is_empty() && calls_.front().due_ <= now && slice.take(io::Work::slice)) check(calls_.pop_front());
  if (!calls_.is_empty()) world_.clock.arm(timer_, std::max(now, calls_.front().due_));
}

void CredentialChecks::check(CheckedCall& call) {
  add(call, *call.context_, call.caller_);
  const std::expected<std::string, rpc::Status> caller = callers_.identify(*call.context_);
  if (!caller) {
    call.on_credentials_rejected(caller.error());
  } else if (*caller != call.caller_) {
    call.on_credentials_rejected(failure(rpc::StatusCode::unauthenticated, "the call's credentials now belong to another caller"));
  }
}

}  // namespace service
