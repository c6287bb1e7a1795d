#include "core/node/request/log_write.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/node/answer.h"
#include "core/node/request/authenticator.h"
#include "core/node/request/running_application.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

namespace {

bool is_old_auth_revision_error(std::string_view answer) {
  return !answer.empty() && !is_ok(answer) && payload_of(answer) == wire_error(ErrorId::auth_old_revision).text;
}

}  // namespace

void LogWrite::propose(rpc::UnaryCall& call, std::string_view command, std::uint64_t quota_cost) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  if (context_.application != nullptr) {
    if (const auto refused = context_.application->refused_command(static_cast<std::uint8_t>(command.front()))) return refuse(*refused);
  }
  if (quota_cost > 0 && !context_.machine.backend().has_room_for(context_.growing_bytes + command.size())) return refuse(ErrorId::no_space);
  if (context_.quota != nullptr && !context_.quota->has_room_for(quota_cost)) {
    return context_.quota->raise_alarm(*this) ? wait(call) : refuse(ErrorId::no_space);
  }
  // The checks are in etcd's order: backlog, authentication, size, proposal (behaviour reference §2.1, gate 6b).
  if (base::Status open = context_.replica.gate_for(connection()); !open) return refuse(refusal_of(open.error()));
  const std::expected<Credential, ErrorId> author = author_of(call, command);
  if (!author) return refuse(author.error());
  kind_ = static_cast<std::uint8_t>(command.front());
  is_timed_ = true;
  began_at_ = context_.world.clock.now();
  if (replica::Replica::record_overhead_bytes(author->user) + command.size() > context_.config.max_request_bytes) {
    return refuse(ErrorId::request_too_large);
  }
  const base::Status proposed = context_.replica.propose(command, author->user, author->auth_revision, *this);
  if (!proposed) return refuse(refusal_of(proposed.error()));
  growing_bytes_ = command.size();
  context_.growing_bytes += growing_bytes_;
  began_without_leader_ = context_.leadership.leader() == base::MemberId::none;
  wait(call);
}

void LogWrite::wait(rpc::UnaryCall& call) {
  call.on_cancel(*this);
  context_.timeouts.begin(*this);
}

void LogWrite::on_applied(std::string response) {
  if (rpc::CallSteps* const steps = call_->steps(); steps != nullptr) {
    steps->entry = context_.replica.applied().value();
    steps->applied = context_.world.clock.now();
  }
  if (is_old_auth_revision_error(response)) context_.world.observer.reached(base::Mark::write_of_earlier_rights);
  note_end(true);
  applied(stop_waiting(), std::move(response));
}

void LogWrite::on_refused(const base::Error& error) {
  context_.world.observer.measures().add(io::Count::failed_proposals);
  refuse(refusal_of(error));
}

void LogWrite::on_alarm_settled() { refuse(ErrorId::no_space); }

rpc::UnaryCall& LogWrite::withdraw() {
  context_.replica.abandon(*this);
  return stop_waiting();
}

void LogWrite::on_cancelled() {
  withdraw();
  abandoned();
}

void LogWrite::on_expired() {
  if (QuotaWait::is_linked()) return refuse(ErrorId::no_space);
  context_.world.observer.measures().add(io::Count::failed_proposals);
  context_.replica.abandon(*this);
  // A proposal that never found a leader ends like any call past its deadline (§1.4).
  const bool found_no_leader = began_without_leader_ && context_.leadership.leader() == base::MemberId::none;
  const base::Instant began{expires_at.since_start() - context_.config.request_timeout()};
  refuse(found_no_leader ? ErrorId::context_deadline_exceeded : write_timeout(context_, began));
}

// As in etcd, an applied command counts as a success whatever its result is.
void LogWrite::note_end(bool is_good) {
  if (!std::exchange(is_timed_, false)) return;
  context_.world.observer.measures().add(io::TimedByKind::request, kind_, is_good, context_.world.clock.moment() - began_at_);
}

void LogWrite::refuse(ErrorId id) {
  stop_waiting().fail(status_of(id));
  abandoned();
}

rpc::UnaryCall& LogWrite::stop_waiting() {
  ASSERT(call_ != nullptr);
  note_end(false);  // no effect if the end was already recorded
  Expiring::unlink();
  QuotaWait::unlink();
  ASSERT(context_.growing_bytes >= growing_bytes_);
  context_.growing_bytes -= std::exchange(growing_bytes_, 0);
  return *std::exchange(call_, nullptr);
}

}  // namespace node
