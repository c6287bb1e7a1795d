#include "core/peer/bootstrap.h"

#include <optional>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/peer/connection_log.h"
#include "core/peer/sealed.h"

namespace peer::inline lockstep_internal {

void Bootstrap::start(const replica::Options& replica, BootstrapOptions options, io::Completion& done) {
  ASSERT(stage_ == Stage::idle);
  stage_ = Stage::reading;
  identity_ = {replica.identity.cluster, replica.identity.member};
  configuration_ = replica.configuration;
  options_ = std::move(options);
  options_.members.erase(identity_.self);
  done_ = &done;
  seen_.open(replica.wal, *this);
}

void Bootstrap::complete(base::Status status) {
  if (status && stage_ == Stage::reading && !seen_.has_wal() && (!options_.members.empty() || options_.awaits_founding())) {
    stage_ = Stage::checking;
    io::Completion& checked = *this;
    check_ = std::make_unique<BootstrapCheck>(world_, identity_, configuration_, options_, checked);
    return;
  }
  check_.reset();
  stage_ = status ? Stage::passed : Stage::stopped;
  done_->complete(std::move(status));
}

void Bootstrap::on_started(const Identity& identity) {
  ASSERT(stage_ == Stage::passed);
  stage_ = Stage::running;
  identity_ = identity;
}

bool Bootstrap::stop(io::Completion& done) {
  stage_ = Stage::stopped;
  check_.reset();
  return seen_.close(done);
}

bool Bootstrap::has_seen(base::MemberId peer) const {
  return seen_.contains(peer) || (stage_ == Stage::running && options_.history != nullptr && options_.history->has_run(peer));
}

void Bootstrap::on_called_before_start(const Hello& hello) {
  if (check_ == nullptr || !hello.has_seen || refusal(hello, identity_, true)) return;
  // A stream does not say whether its caller admits this member.
  if (*hello.has_seen) check_->on_report(hello.from, BootstrapReport::seen);
  else if (!options_.is_strict) check_->on_report(hello.from, BootstrapReport::never_seen);
}

BootstrapReport Bootstrap::report_for(base::MemberId caller) const {
  if (has_seen(caller)) return BootstrapReport::seen;
  if (!options_.is_strict) return BootstrapReport::never_seen;
  if (stage_ == Stage::checking) return BootstrapReport::empty;
  const bool is_closed = stage_ == Stage::running && options_.history != nullptr && !options_.history->admits(caller);
  return is_closed ? BootstrapReport::closed : BootstrapReport::never_seen;
}

void Bootstrap::handle(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = unseal(request, kBootstrapPath);
  const std::optional<Hello> hello = bytes ? decode_bootstrap_request(*bytes) : std::nullopt;
  if (!hello) return call.fail({rpc::StatusCode::unavailable, "the request is corrupt"});
  // While a member opens its files it knows neither its ID nor its state, so it can only object.
  const bool is_informed = stage_ == Stage::running || stage_ == Stage::checking || (stage_ == Stage::passed && !seen_.has_wal());
  if (!is_informed && !seen_.contains(hello->from)) return call.fail({rpc::StatusCode::unavailable, "the member is starting or stopping"});
  if (const std::optional<std::string> why = is_informed ? refusal(*hello, identity_, true) : std::nullopt) {
    log_if_misdirected(world_.observer, *hello, identity_, false);
    return call.fail({rpc::StatusCode::failed_precondition, *why});
  }
  call.respond(seal(to_text(report_for(hello->from)), kBootstrapPath));
  // Only a member without a WAL asks.
  if (check_ != nullptr) check_->on_report(hello->from, BootstrapReport::empty);
}

}  // namespace peer
