#include "core/service/client/client.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/service/protocol.h"
#include "lockstep/sessions.pb.h"

namespace service::inline lockstep_internal {

using rpc::StatusCode;

Client::Client(const io::World& world, std::vector<io::Address> members) : world_(world), failover_(world, std::move(members)) {}

Client::Client(const io::World& world, Connector& local) : world_(world), failover_(world, local) {}

Client::~Client() = default;

void Client::call(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done) {
  ASSERT(!is_busy());
  ASSERT(!path.empty());
  call_ = Call{std::string(path), std::string(request), deadline, std::move(done)};
  failover_.forget_failures();
  // A session that expires during a call can leave the outcome unknown, so each call starts with one that has half of its time left. Reads
  // do not extend a session, and the client cannot tell them from writes, so it counts from the opening. It closes the old session, so
  // that a write that timed out cannot take effect after later ones.
  if (!session_) call_->step = Step::open_session;
  else if (world_.clock.now() - session_->opened_at > session_->timeout / 2) call_->step = Step::close_session;
  else ++session_->sequence;
  pause({});
}

// It needs no session, which only a quorum could open.
void Client::call_stale(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done) {
  ASSERT(!is_busy());
  ASSERT(!path.empty());
  call_ = Call{std::string(path), std::string(request), deadline, std::move(done), Step::stale_read};
  failover_.forget_failures();
  pause({});
}

void Client::call_read(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done) {
  begin_without_session({std::string(path), std::string(request), deadline, std::move(done), Step::read});
}

void Client::call_once(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done) {
  begin_without_session({std::string(path), std::string(request), deadline, std::move(done), Step::once});
}

// An attempt never calls `done` in this turn either. Beginning it now saves a read one turn.
void Client::begin_without_session(Call call) {
  ASSERT(!is_busy());
  ASSERT(!call.path.empty());
  call_ = std::move(call);
  failover_.forget_failures();
  if (call_->deadline && world_.clock.now() >= *call_->deadline) pause({});
  else attempt();
}

void Client::cancel() {
  ASSERT(is_busy());
  if (call_->stage != Stage::pausing) channel_->cancel(*this);
  timer_.disarm();
  call_.reset();
}

void Client::close(std::optional<base::Instant> deadline, Callback done) {
  ASSERT(!is_busy());
  call_ = Call{{}, {}, deadline, std::move(done), Step::close_session};
  failover_.forget_failures();
  pause({});
}

// The timer is armed for the end of a pause, and otherwise for the deadline.
void Client::pause(base::Duration time) {
  call_->stage = Stage::pausing;
  const base::Instant end = world_.clock.now() + time;
  world_.clock.arm(timer_, std::min(end, call_->deadline.value_or(end)));
}

void Client::on_timer() {
  if (call_->step == Step::close_session && !session_) return finish({});
  if (call_->deadline && world_.clock.now() >= *call_->deadline) return on_deadline();
  attempt();
}

void Client::attempt() {
  if (call_->deadline) world_.clock.arm(timer_, *call_->deadline);
  call_->attempt_began_at = world_.clock.now();
  if (channel_ == nullptr || channel_->is_closed()) channel_ = failover_.connect({}, *this);
  // Nothing is sent before the member has responded, so a failure to connect leaves no doubt.
  call_->stage = Stage::connecting;
  if (channel_->is_connected()) send();
}

void Client::on_connected() {
  if (call_ && call_->stage == Stage::connecting) send();
}

void Client::on_disconnected(const base::Error& why) {
  if (call_ && call_->stage == Stage::connecting) retry("cannot connect: " + why.detail);
}

void Client::send() {
  call_->stage = Stage::sent;
  is_error_marked_ = false;
  base::Duration timeout = call_->attempt_timeout;
  // The attempts of a waiting call keep its session alive.
  if (session_) timeout = std::min(timeout, std::max<base::Duration>(session_->timeout / 4, std::chrono::seconds(1)));
  rpc::CallOptions options;
  options.metadata = metadata_;
  options.deadline = world_.clock.now() + timeout;
  if (call_->deadline) options.deadline = std::min(options.deadline, call_->deadline);
  const bool is_of_method = call_->step == Step::request || call_->step == Step::stale_read || call_->step == Step::read;
  if (call_->is_long || call_->step == Step::once) options.deadline = call_->deadline;
  else if (is_of_method && options.deadline != call_->deadline) options.metadata.emplace_back(kBriefHeader, "true");
  switch (call_->step) {
    case Step::close_session: {
      lockstep::CloseSessionRequest request;
      request.set_id(session_->id);
      return channel_->unary(kCloseSessionPath, request.SerializeAsString(), options, *this);
    }
    case Step::open_session: return channel_->unary(kOpenSessionPath, {}, options, *this);
    case Step::request:
      options.metadata.emplace_back(kSessionHeader, session_->id);
      options.metadata.emplace_back(kSequenceHeader, std::to_string(session_->sequence));
      return channel_->unary(call_->path, call_->request, options, *this);
    case Step::stale_read:
      options.metadata.emplace_back(kStaleHeader, "true");
      if (!position_.empty()) options.metadata.emplace_back(kPositionHeader, position_);
      return channel_->unary(call_->path, call_->request, options, *this);
    case Step::read:
    case Step::once: return channel_->unary(call_->path, call_->request, options, *this);
  }
}

void Client::on_metadata(std::string_view name, std::string_view value) {
  if (name == rpc::kErrorOriginName) is_error_marked_ = true;
  // Calls follow each other, and none sees an older state than its predecessor.
  if (name == kPositionHeader && parse_position(value)) position_ = value;
}

void Client::on_status(const rpc::Status& status) {
  if (status.code == StatusCode::failed_precondition && status == attempt_too_brief() && !std::exchange(call_->is_long, true))
    return pause({});
  const bool has_timed_out = is_attempt_timeout(status);
  const bool is_result = !has_timed_out && !is_retryable(status, is_error_marked_);
  if (is_result || call_->step == Step::once) return on_result(status);
  if (call_->step == Step::request) call_->is_in_doubt = true;
  if (!has_timed_out) return retry(rpc::to_text(status));
  // The member's clock may reach the deadline slightly before ours. The timer ends the call.
  if (call_->deadline && world_.clock.now() + kRetryPause >= *call_->deadline) return;
  call_->attempt_timeout = std::min(call_->attempt_timeout * 2, kAttemptTimeoutMax);
  failover_.forget_failures();
  retry("no response");
}

void Client::on_result(const rpc::Status& status) {
  silence_ = {};
  switch (call_->step) {
    case Step::close_session:
      session_.reset();
      if (call_->path.empty()) return finish(status);
      call_->step = Step::open_session;
      return pause({});
    case Step::open_session: return on_session_opened(status);
    case Step::stale_read:
      if (status == foreign_position()) position_.clear();
      return finish(status);
    case Step::read:
    case Step::once: return finish(status);
    case Step::request:
      if (status != session_expired()) return finish(status);
      session_.reset();
      if (call_->is_in_doubt) return finish(status);
      call_->step = Step::open_session;
      call_->last_failure = rpc::to_text(status);
      return pause(kRetryPause);
  }
}

void Client::on_session_opened(const rpc::Status& status) {
  lockstep::OpenSessionResponse response;
  const bool is_ok = status.code == StatusCode::ok;
  if (!is_ok && status.code != StatusCode::unimplemented) return finish(status);
  if (!is_ok || !response.ParseFromString(call_->response) || !parse_session(response.id())) {
    const rpc::Status wrong =
        failure(StatusCode::unimplemented, failover_.member_text() + " does not serve lockstep.Sessions; check the endpoint");
    leave_member();
    return finish(wrong);
  }
  constexpr std::uint64_t kTimeoutMaxMs = std::uint64_t{1} << 40U;  // fits in nanoseconds
  session_ = Session{response.id(), std::chrono::milliseconds(std::min(response.timeout_ms(), kTimeoutMaxMs)), call_->attempt_began_at, 1};
  call_->step = Step::request;
  pause({});
}

void Client::retry(std::string_view failure) {
  call_->last_failure = failover_.member_text() + ": " + std::string(failure);
  channel_.reset();
  silence_ = {};
  pause(failover_.on_failure());
}

void Client::leave_member() {
  channel_.reset();
  failover_.move_on();
  silence_ = {};
}

void Client::on_deadline() {
  std::string text = "the deadline passed";
  if (call_->stage != Stage::pausing) {
    text += (call_->stage == Stage::sent ? " without a response from " : " while connecting to ") + failover_.member_text();
    channel_->cancel(*this);
    // Calls whose deadlines are shorter than an attempt must also leave a member that hangs.
    silence_ += world_.clock.now() - call_->attempt_began_at;
    if (silence_ >= kAttemptTimeoutMin) leave_member();
  }
  if (!call_->last_failure.empty()) text += "; the last failure was " + call_->last_failure;
  finish(failure(StatusCode::deadline_exceeded, text));
}

void Client::finish(rpc::Status status) {
  timer_.disarm();
  const Callback done = std::move(call_->done);
  std::string response = status.code == StatusCode::ok ? std::move(call_->response) : std::string();
  call_.reset();
  done(std::move(status), std::move(response));
}

}  // namespace service
