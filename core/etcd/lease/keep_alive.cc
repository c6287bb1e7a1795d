#include "core/etcd/lease/keep_alive.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/proto_wire.h"
#include "core/etcd/measures.h"
#include "core/etcd/request/callers.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr std::uint32_t kKeptId = 2, kKeptTtl = 3;  // etcdserverpb.LeaseKeepAliveResponse
}  // namespace

// --- one renewal ------------------------------------------------------------------------------------------

void KeptLease::start(KeepAliveOperation& stream, std::int64_t id) {
  stream_ = &stream;
  header_ = context_.machine.header();
  id_ = id;
  refusal_.reset();
  is_known_ = false;
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  ask(Kind::renew, By::client, request);
}

void KeptLease::on_lease_answer(const etcdserverpb::LeaseTimeToLiveResponse& answer, std::vector<std::string> /*keys*/) {
  ttl_ = answer.ttl();
  is_known_ = true;
  stream_->on_known();
}

void KeptLease::on_lease_refused(ErrorId why) {
  refusal_ = why;
  is_known_ = true;
  stream_->on_known();
}

Refusal KeptLease::refused_to_renew() {
  const std::expected<Access, ErrorId> access = context_.callers.access_of(stream_->caller());
  if (!access) return access.error();
  const Refusal refused = access->as_any_user();
  return refused ? refused : access->writes_keys_of(LeaseId{id_});
}

bool KeptLease::is_caller_ahead() const { return context_.callers.is_ahead(stream_->caller()); }

std::string KeptLease::response() const {
  std::string bytes;
  append_header(bytes, header_);
  base::wire::append_int64(bytes, kKeptId, id_);
  base::wire::append_int64(bytes, kKeptTtl, ttl_);
  return bytes;
}

// --- the stream -------------------------------------------------------------------------------------------

rpc::StreamReceiver* KeepAliveHandler::open(rpc::StreamCall& call) {
  const ServiceContext& context = context_.context;
  std::optional<ErrorId> refused = context.is_learner ? ErrorId::not_supported_for_learner : node::check_gates(context, call);
  if (!refused) refused = context.refused_by_standby();
  if (refused) {
    call.finish(to_status(*refused));
    return nullptr;
  }
  KeepAliveOperation& operation = operations_.take(context_, leases_, operations_);
  operation.start(call, streams_);
  return &operation;
}

void KeepAliveOperation::start(rpc::StreamCall& call, node::LedStreams& streams) {
  ASSERT(call_ == nullptr);
  ASSERT(asked_.empty());
  call_ = &call;
  waiting_.clear();
  is_paused_ = is_half_closed_ = false;
  if (call.metadata("hasleader") == "true") streams.add(*this);
}

void KeepAliveOperation::on_message(std::string_view message) {
  etcdserverpb::LeaseKeepAliveRequest request;
  if (!node::parse(request, message)) {
    context_.context.world.observer.measures().add(measure::kStreamFailures, {"receive", "lease-keepalive"});
    return finish(to_status(ErrorId::unmarshal_failed));
  }
  waiting_.push_back(request.id());
  if (waiting_.size() > limits().renewals_waiting_max && !std::exchange(is_paused_, true)) {
    reached(base::Mark::renewals_not_received);
    call_->pause_receiving(true);
  }
  run();
}

void KeepAliveOperation::on_half_close() {
  is_half_closed_ = true;
  run();
}

// A result may arrive while this loop starts another renewal. The running loop then handles it, which avoids recursion.
void KeepAliveOperation::run() {
  if (std::exchange(is_running_, true)) return;
  while (call_ != nullptr && (answer_first() || start_next_renewal())) {
  }
  is_running_ = false;
  if (call_ == nullptr || !asked_.empty()) return;
  if (!waiting_.empty()) call_->want_room();
  else if (is_half_closed_) finish({});
}

bool KeepAliveOperation::answer_first() {
  if (asked_.empty() || !asked_.front()->is_known()) return false;
  KeptLease& first = *asked_.front();
  if (first.refusal()) {
    finish(to_status(*first.refusal()));
    return true;
  }
  call_->send(first.response());
  asked_.pop_front();
  leases_.give_back(first);
  return true;
}

bool KeepAliveOperation::start_next_renewal() {
  if (waiting_.empty()) return false;
  if (asked_.size() >= limits().renewals_asked_max) {
    reached(base::Mark::renewals_put_off);
    return false;
  }
  if (call_->queued_bytes() >= limits().renewals_untaken_bytes) {
    reached(base::Mark::renewals_untaken);
    return false;
  }
  const std::int64_t id = waiting_.front();
  waiting_.pop_front();
  if (waiting_.size() < limits().renewals_waiting_max && std::exchange(is_paused_, false)) call_->pause_receiving(false);
  KeptLease& lease = leases_.take(context_);
  asked_.push_back(&lease);
  lease.start(*this, id);
  return true;
}

void KeepAliveOperation::on_cancelled() { end(); }

void KeepAliveOperation::finish(const rpc::Status& status) { end().finish(status); }

rpc::StreamCall& KeepAliveOperation::end() {
  for (KeptLease* const lease : std::exchange(asked_, {})) {
    lease->stop();
    leases_.give_back(*lease);
  }
  node::LedStream::unlink();
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace etcd
