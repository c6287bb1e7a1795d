#include "core/etcd/standby/follower.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/etcd/standby/own_rows.h"
#include "core/etcd/standby/status.h"

namespace etcd::inline lockstep_internal {
namespace {
constexpr base::Duration kFollowerTick = std::chrono::milliseconds(50);
}

template <typename Part>
bool Follower::Slot<Part>::is_free(base::Instant now) {
  if (session && !session->is_over()) return false;
  part.reset();
  session.reset();
  return now >= next_at;
}

Follower::Follower(ServiceContext& context) : context_(context) { context_.machine.set_standby_listener(&hook_); }

void Follower::open_after_promotion(std::function<base::Status()> listen) {
  listen_ = std::move(listen);
  open_port();
  context_.loop.on_next_turn(hook_);
}

void Follower::on_leader(base::MemberId leader) {
  is_leading_ = leader == context_.replica.identity().member;
  cancel_sessions();
  memory_ = {context_.world.clock.now()};
  if (context_.is_standby() && !is_stopped_) context_.loop.on_next_turn(hook_);
}

void Follower::stop() {
  is_stopped_ = true;
  cancel_sessions();
  context_.machine.set_standby_listener(nullptr);
  hook_.cancel();
  timer_.disarm();
}

void Follower::cancel_sessions() {
  if (link_.session) link_.session->cancel();
  if (silence_.session) silence_.session->cancel();
  link_.next_at = silence_.next_at = {};
}

void Follower::on_end_of_turn() {
  const base::Instant now = context_.world.clock.now();
  check_invariants();
  if (state().phase() != phase_ || state().fence() != fence_) on_new_phase();
  open_port();
  context_.standby_lag.reset();
  const bool has_work = is_leading_ && context_.is_standby();
  if (has_work) lead();
  else static_cast<void>(link_.is_free(now));  // releases a snapshot's file
  if (!timer_.is_armed() && (has_work || !listen_error_.empty())) context_.world.clock.arm(timer_, now + kFollowerTick);
}

void Follower::check_invariants() {
  const standby::State& now = state();
  if (now.phase() == standby::NONE) return;
  const std::int64_t visible = to_signed(context_.machine.store().current());
  ASSERT(now.revision() >= revision_);
  revision_ = now.revision();
  ASSERT(now.revision() <= now.last_main());
  ASSERT(now.first_fence() <= now.fence());
  ASSERT(now.fence() >= fence_);
  ASSERT(now.phase() >= phase_ || now.fence() > fence_);  // only an abort leads back
  ASSERT(phase_ < standby::FORCING || now.fence() == fence_);
  if (now.phase() == standby::PROMOTED) ASSERT(visible >= now.last_main());
  else ASSERT(visible == now.revision());
}

void Follower::on_new_phase() {
  const bool is_abort = phase_ != standby::NONE && state().fence() != fence_;
  phase_ = state().phase();
  fence_ = state().fence();
  io::Observer& observer = context_.world.observer;
  if (is_abort) observer.log(io::Level::warn, "standby's promotion was aborted", {{"reason", state().abort_reason()}});
  observer.log(io::Level::info, "standby entered a phase", {{"phase", name_of(phase_)}, {"revision", state().revision()}});
  link_.next_at = {};
  // After an abort, the source must not stay fenced until a long comparison ends.
  if (is_abort || phase_ >= standby::FORCING) cancel_sessions();
}

void Follower::open_port() {
  if (!listen_ || context_.is_standby()) return;
  const base::Status listening = listen_();
  const std::string error = listening ? "" : listening.error().detail;
  if (listening) {
    listen_ = nullptr;
    context_.world.observer.log(io::Level::info, "promoted standby opened its client port");
  } else if (error != listen_error_) {
    context_.world.observer.log(io::Level::error, "promoted standby cannot open its client port, and keeps trying", {{"error", error}});
  }
  listen_error_ = error;
}

void Follower::lead() {
  const base::Instant now = context_.world.clock.now();
  context_.standby_lag = {std::max<std::int64_t>(memory_.source_revision - state().revision(), 0), now - memory_.current_at};
  if (context_.is_below_floor()) return;
  if (link_.is_free(now) && (state().report().stopped().empty() || phase_ == standby::FORCING || may_have_fence())) follow();
  if (link_.part) link_.part->wake();
  // A snapshot that is being loaded is newer than the standby's data, so a forced promotion waits for it.
  const bool is_waiting = (phase_ == standby::WAITING || phase_ == standby::FORCE_WAITING) && !(link_.part && link_.part->is_loading());
  if (!silence_.is_free(now) || !is_waiting || (context_.config.standby.source.empty() && !state().skips_wait())) return;
  silence_.next_at = now + kFollowerTick;
  silence_.part.emplace(silence_.session.emplace(context_, [](const std::string& /*problem*/) {}));
}

bool Follower::may_have_fence() const { return is_fencing_phase(state().phase()) || state().report().lifted_below() < state().fence(); }

void Follower::follow() {
  Session& session = link_.session.emplace(context_, [this](const std::string& problem) { on_session_end(problem); });
  // One failure is normal: a member restarts, or its connection breaks.
  if (memory_.failures > 1) session.report.set_problem(problem_);
  if (!memory_.reason_to_stop.empty()) session.report.set_stopped(memory_.reason_to_stop);
  session.begin([this, &session] {
    const std::vector<io::Address>& source = context_.config.standby.source;
    if (state().phase() == standby::FORCING) return force_promotion(session);
    // A standby that has stopped following can never finish a promotion, but must not leave its source fenced.
    const std::string& stopped = state().report().stopped();
    if (!stopped.empty() && !may_have_fence()) return session.end({});
    if (!stopped.empty() && is_fencing_phase(state().phase()))
      return session.propose(session.transition(standby::FOLLOWING, stopped), [&session] { session.end({}); });
    if (source.empty()) return session.end("the standby's leader " + context_.config.name + " was started without --standby-source");
    link_.part.emplace(session, memory_, source[endpoint_ % source.size()]);
  });
}

void Follower::on_session_end(const std::string& problem) {
  constexpr std::size_t kProblemBytesMax = 1000;
  link_.next_at = context_.world.clock.now() + kFollowerTick;
  if (const std::string& stopped = state().report().stopped(); !stopped.empty()) {
    context_.world.observer.log(io::Level::error, "standby stopped following its source", {{"error", stopped}});
  }
  if (problem.empty()) return;
  problem_ = problem.substr(0, kProblemBytesMax);
  context_.world.observer.log(io::Level::warn, "standby cannot follow its source, and tries again", {{"error", problem_}});
  ++endpoint_;
  if (++memory_.failures <= context_.config.standby.source.size()) return;
  link_.next_at = link_.next_at + std::chrono::seconds(1) + (link_.part ? link_.part->rest_after_failure() : base::Duration());
}

}  // namespace etcd
