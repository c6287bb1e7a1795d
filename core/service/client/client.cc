#include "core/service/client/client.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/assert.h"
#include "core/service/protocol.h"
#include "io/random.h"
#include "lockstep/sessions.pb.h"

namespace service {

namespace {

using rpc::StatusCode;

// Both grow with each round in which all members fail.
constexpr base::Duration kRetryPause = std::chrono::milliseconds(20);
constexpr base::Duration kConnectTimeout = std::chrono::seconds(2);
constexpr std::size_t kRoundsMax = 4;

bool is_attempt_timeout(const rpc::Status& status) {
  return status.code == StatusCode::deadline_exceeded && status.message == "context deadline exceeded";
}

// Whether another attempt may succeed. A handler may return any code, so only the text shows that the framework or core/rpc made the error.
bool is_retryable(const rpc::Status& status) {
  struct Known {
    StatusCode code;
    std::string_view prefix;
  };
  constexpr Known kKnown[] = {
      {StatusCode::unavailable, "lockstep: "},
      {StatusCode::resource_exhausted, "lockstep: this member is overloaded"},  // its memory limit for clients
      {StatusCode::unavailable, "connection error: "},
      {StatusCode::unavailable, "the connection is closed"},
      {StatusCode::unavailable, "the connection cannot accept new calls"},
      {StatusCode::unavailable, "the server sent GOAWAY"},
      {StatusCode::unavailable, "not sent: "},
      {StatusCode::unavailable, "unexpected HTTP status code"},
      {StatusCode::unavailable, "stream terminated by RST_STREAM"},
      {StatusCode::cancelled, "stream terminated by RST_STREAM"},
      {StatusCode::internal, "stream terminated by RST_STREAM"},
      {StatusCode::resource_exhausted, "stream terminated by RST_STREAM"},
      {StatusCode::deadline_exceeded, "grpc: request timed out"},
  };
  return std::any_of(std::begin(kKnown), std::end(kKnown),
                     [&](const Known& known) { return known.code == status.code && status.message.starts_with(known.prefix); });
}

}  // namespace

Client::Client(const io::World& world, std::vector<io::Address> members) : world_(world), members_(std::move(members)) {
  ASSERT(!members_.empty());
}

Client::~Client() { world_.clock.disarm(*this); }

void Client::call(std::string_view path, std::string_view request, std::optional<base::Instant> deadline, Callback done) {
  ASSERT(!is_busy());
  ASSERT(!path.empty());
  call_ = Call{std::string(path), std::string(request), deadline, std::move(done)};
  // A session that expires during a call can leave the outcome unknown, so each call starts with one that has half of its time left. Reads
  // do not extend a session, and the client cannot tell them from writes, so it counts from the opening. It closes the old session, so
  // that a write that timed out cannot take effect after later ones.
  if (!session_) call_->step = Step::open_session;
  else if (world_.clock.now() - session_->opened_at > session_->timeout / 2) call_->step = Step::close_session;
  else ++session_->sequence;
  pause({});
}

void Client::close(std::optional<base::Instant> deadline, Callback done) {
  ASSERT(!is_busy());
  call_ = Call{{}, {}, deadline, std::move(done), Step::close_session};
  pause({});
}

// The timer is armed for the end of a pause, and otherwise for the deadline.
void Client::pause(base::Duration time) {
  call_->stage = Stage::pausing;
  const base::Instant end = world_.clock.now() + time;
  world_.clock.arm(*this, std::min(end, call_->deadline.value_or(end)));
}

void Client::on_timer() {
  if (call_->step == Step::close_session && !session_) return finish({});
  if (call_->deadline && world_.clock.now() >= *call_->deadline) return on_deadline();
  attempt();
}

void Client::attempt() {
  if (call_->deadline) world_.clock.arm(*this, *call_->deadline);
  call_->attempt_began_at = world_.clock.now();
  if (channel_ == nullptr || channel_->is_closed()) {
    rpc::ChannelOptions options;
    options.connect_timeout = kConnectTimeout * (1 + static_cast<int>(std::min(call_->failure_count / members_.size(), kRoundsMax)));
    rpc::ChannelListener* const listener = this;
    channel_ = std::make_unique<rpc::Channel>(world_, members_[member_], options, listener);
  }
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
  base::Duration timeout = call_->attempt_timeout;
  // The attempts of a waiting call keep its session alive.
  if (session_) timeout = std::min(timeout, std::max<base::Duration>(session_->timeout / 4, std::chrono::seconds(1)));
  rpc::CallOptions options;
  options.deadline = world_.clock.now() + timeout;
  if (call_->deadline) options.deadline = std::min(options.deadline, call_->deadline);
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
  }
}

void Client::on_status(const rpc::Status& status) {
  const bool has_timed_out = is_attempt_timeout(status);
  if (!has_timed_out && !is_retryable(status)) return on_result(status);
  if (call_->step == Step::request) call_->is_in_doubt = true;
  if (!has_timed_out) return retry(rpc::to_text(status));
  // The member's clock may reach the deadline slightly before ours. The timer ends the call.
  if (call_->deadline && world_.clock.now() + kRetryPause >= *call_->deadline) return;
  call_->attempt_timeout = std::min(call_->attempt_timeout * 2, kAttemptTimeoutMax);
  call_->failure_count = 0;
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
        failure(StatusCode::unimplemented, io::to_text(members_[member_]) + " does not serve lockstep.Sessions; check the endpoint");
    leave_member();
    return finish(wrong);
  }
  constexpr std::uint64_t kTimeoutMaxMs = std::uint64_t{1} << 40U;  // fits in nanoseconds
  session_ = Session{response.id(), std::chrono::milliseconds(std::min(response.timeout_ms(), kTimeoutMaxMs)), call_->attempt_began_at, 1};
  call_->step = Step::request;
  pause({});
}

void Client::retry(std::string_view failure) {
  call_->last_failure = io::to_text(members_[member_]) + ": " + std::string(failure);
  leave_member();
  const base::Duration half = kRetryPause / 2 * (1 << std::min(call_->failure_count++ / members_.size(), kRoundsMax));
  const std::uint64_t jitter = io::below(world_.random.draw("client retry", {++retry_count_}), static_cast<std::uint64_t>(half.count()));
  pause(half + base::Duration(jitter));
}

void Client::leave_member() {
  channel_.reset();
  member_ = (member_ + 1) % members_.size();
  silence_ = {};
}

void Client::on_deadline() {
  std::string text = "the deadline passed";
  if (call_->stage != Stage::pausing) {
    text += (call_->stage == Stage::sent ? " without a response from " : " while connecting to ") + io::to_text(members_[member_]);
    channel_->cancel(*this);
    // Calls whose deadlines are shorter than an attempt must also leave a member that hangs.
    silence_ += world_.clock.now() - call_->attempt_began_at;
    if (silence_ >= kAttemptTimeoutMin) leave_member();
  }
  if (!call_->last_failure.empty()) text += "; the last failure was " + call_->last_failure;
  finish(failure(StatusCode::deadline_exceeded, text));
}

void Client::finish(rpc::Status status) {
  world_.clock.disarm(*this);
  const Callback done = std::move(call_->done);
  std::string response = status.code == StatusCode::ok ? std::move(call_->response) : std::string();
  call_.reset();
  done(std::move(status), std::move(response));
}

}  // namespace service
