#include "core/etcd/standby/promotion.h"

#include <utility>

#include "core/base/assert.h"
#include "core/etcd/errors.h"
#include "core/etcd/standby/standby_service.h"
#include "io/address.h"

namespace etcd::inline lockstep_internal {
namespace {

// Why it is pointless to fence the source; empty if it is not.
std::string obstacle_to_fencing(const standby::Report& report) {
  if (!report.stopped().empty()) return report.stopped() + "; create a new standby, or promote this one with --force";
  if (!report.difference().empty()) return "the standby differs from its source: " + report.difference();
  if (!report.problem().empty())
    return "the standby cannot follow its source: " + report.problem() + "; if the source is gone, use --force";
  return {};
}

}  // namespace

Promotion::Promotion(const io::World& world, PromotionOptions options, PromotionListener& listener)
    : world_(world), options_(std::move(options)), listener_(listener), deadline_(world.clock.now() + options_.timeout) {
  if (options_.goal == PromotionOptions::Goal::abort) abort_reason_.emplace();
  poll_later({});
}

void Promotion::abort(const std::string& reason) {
  if (abort_reason_) return;
  abort_reason_ = reason;
  deadline_ = world_.clock.now() + options_.timeout;
}

void Promotion::on_timer() {
  if (world_.clock.now() >= deadline_) return on_timeout();
  if (standby_ && !standby_->is_closed()) return request(standby::NONE);
  standby_.emplace(world_, options_.endpoints[endpoint_ % options_.endpoints.size()],
                   rpc::ChannelOptions{.connect_timeout = std::chrono::seconds(2)}, std::chrono::seconds(3),
                   [this](const rpc::Status& status) { on_error(status); });
  standby_->log_in(options_.user, options_.password, [this] { request(standby::NONE); });
}

void Promotion::request(standby::Phase phase) {
  standby::ControlRequest request;
  request.set_phase(phase);
  request.set_fence(fence_);
  request.set_skips_wait(options_.skips_wait);
  if (phase == standby::FORCE_WAITING) request.set_bump(options_.bump);
  standby_->call<standby::State>(kStandbyControlPath, request, [this](const standby::State& state) { on_state(state); });
}

void Promotion::on_error(const rpc::Status& status) {
  error_ = io::to_url(options_.endpoints[endpoint_++ % options_.endpoints.size()]) + ": " + status.message;
  if (status.code == rpc::StatusCode::unimplemented) error_ += "; name the members of the standby, not of its source";
  if (is_error(status, ErrorId::user_empty) || is_error(status, ErrorId::permission_denied))
    error_ += "; log in with --user as a user with the role root";
  standby_->close();
  // Before the first response nothing is at stake, so each endpoint gets only two attempts.
  if (fence_ == 0 && endpoint_ >= 2 * options_.endpoints.size()) return end(base::fail(base::Code::unavailable, error_));
  poll_later(std::chrono::milliseconds(100));
}

void Promotion::on_state(const standby::State& state) {
  // Only the first fence is drawn at random. Another standby, or a source that once was one, may have the same cluster and member IDs.
  if (fence_ != 0 && state.first_fence() != state_.first_fence())
    return on_error({rpc::StatusCode::failed_precondition, "it belongs to another cluster than the endpoint that responded first"});
  const bool is_new_phase = state.phase() != state_.phase();
  state_ = state;
  error_.clear();
  if (fence_ == 0) fence_ = state.fence();
  if (is_new_phase) note_phase();
  const bool wants_abort = options_.goal == PromotionOptions::Goal::abort;
  if (state.phase() == standby::NONE) return end(base::fail(base::Code::invalid, "this cluster is not a standby"));
  if (state.phase() == standby::COPYING) {
    const std::string& problem = state.report().stopped().empty() ? state.report().problem() : state.report().stopped();
    return end(base::fail(base::Code::invalid, "the standby has not copied its source yet" + (problem.empty() ? "" : ": " + problem)));
  }
  if (state.phase() == standby::PROMOTED)
    return wants_abort ? end(base::fail(base::Code::invalid, "the standby is already promoted")) : end(state);
  if (state.phase() == standby::FORCING) return poll_later();
  if (state.fence() == fence_) return abort_reason_ ? request(standby::FOLLOWING) : advance();
  abort(state.abort_reason());
  if (state.report().lifted_below() <= fence_) return poll_later();
  wants_abort ? end(state)
              : end(base::fail(base::Code::invalid, "the promotion was aborted, and the source is not fenced: " + *abort_reason_));
}

void Promotion::note_phase() {
  deadline_ = world_.clock.now() + options_.timeout;
  const std::string revision = std::to_string(state_.revision());
  if (state_.phase() == standby::FENCING) listener_.on_progress("Comparing the source's members, and fencing the source.");
  if (state_.phase() == standby::FENCED) {
    listener_.on_progress("The source is fenced. Both clusters have revision " + revision +
                          ", and the same hash, leases and auth revision.");
  }
  if ((state_.phase() == standby::WAITING || state_.phase() == standby::FORCE_WAITING) && !state_.skips_wait()) {
    listener_.on_progress("Waiting until the source's members no longer respond.");
  }
}

void Promotion::advance() {
  const bool is_forced = options_.goal == PromotionOptions::Goal::force;
  if (!is_forced && state_.phase() == standby::FOLLOWING) {
    const std::string obstacle = obstacle_to_fencing(state_.report());
    has_requested_fence_ = has_requested_fence_ || obstacle.empty();
    if (obstacle.empty()) return request(standby::FENCING);
    if (!has_requested_fence_) return end(base::fail(base::Code::invalid, obstacle));
    abort(obstacle);  // or the request that got no response could still take effect
    return poll_later();
  }
  if (!is_forced && state_.phase() == standby::FORCE_WAITING) {
    return end(base::fail(base::Code::invalid, "a forced promotion is in progress; continue it with --force, or end it with --abort"));
  }
  if (!is_forced && state_.phase() == standby::FENCING) return poll_later();
  ASSERT(!abort_reason_);  // the clients must not be switched for a promotion that is being aborted
  if (switch_ == Switch::due) {
    switch_ = Switch::running;
    listener_.switch_clients();
  }
  const standby::Phase wanted = is_forced ? standby::FORCE_WAITING : standby::WAITING;
  if (switch_ == Switch::done && (state_.phase() != wanted || (options_.skips_wait && !state_.skips_wait()))) return request(wanted);
  poll_later();
}

void Promotion::on_timeout() {
  const standby::Report& report = state_.report();
  std::string cause = error_;
  if (cause.empty() && switch_ == Switch::running && !abort_reason_) cause = "the command has not ended";
  if (cause.empty() && !report.responding().empty()) {
    cause = report.responding() + " still responds; stop that member, or add --no-wait if no client can reach the source any more";
  }
  if (cause.empty()) cause = report.stopped().empty() ? report.problem() : report.stopped();
  if (cause.empty()) cause = "the standby is still at work; raise --timeout";
  if (!abort_reason_) {
    abort("timed out: " + cause);
    return poll_later();
  }
  const std::string outcome = state_.fence() != fence_
                                  ? "the promotion was aborted, and the standby will lift the fence when it reaches the source"
                                  : "the outcome is unknown, and the source may be fenced; run the command again, with or without --abort";
  end(base::fail(base::Code::outcome_unknown, (abort_reason_->empty() ? "" : *abort_reason_ + "; ") + outcome + " (" + cause + ")"));
}

void Promotion::end(const base::Result<standby::State>& result) {
  if (standby_) standby_->close();
  listener_.on_end(result);
}

}  // namespace etcd
