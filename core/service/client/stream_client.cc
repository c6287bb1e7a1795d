#include "core/service/client/stream_client.h"

#include <utility>

#include "core/service/engine/cursor.h"
#include "core/service/protocol.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

constexpr std::size_t kMessageOverheadBytes = 5;  // gRPC's prefix, so that empty messages count too

}  // namespace

StreamClient::StreamClient(const io::World& world, std::vector<io::Address> members, Options options,
                           const google::protobuf::Message& request, const google::protobuf::Message& response)
    : StreamClient(world, Failover(world, std::move(members)), std::move(options), request, response) {}

StreamClient::StreamClient(const io::World& world, Connector& local, Options options, const google::protobuf::Message& request,
                           const google::protobuf::Message& response)
    : StreamClient(world, Failover(world, local), std::move(options), request, response) {}

StreamClient::StreamClient(const io::World& world, Failover failover, Options options, const google::protobuf::Message& request,
                           const google::protobuf::Message& response)
    : world_(world), options_(std::move(options)), failover_(std::move(failover)), request_(request.New()), response_(response.New()) {
  request_->CopyFrom(request);
  world_.clock.arm(timer_, world_.clock.now());
}

std::optional<std::string> StreamClient::take() {
  if (messages_.empty()) return std::nullopt;
  std::string message = std::move(messages_.front());
  messages_.pop_front();
  buffered_bytes_ -= message.size() + kMessageOverheadBytes;
  if (messages_.empty() && handle.is_open()) channel_->pause_receiving(*this, is_paused_);
  return message;
}

void StreamClient::pause(bool is_paused) {
  is_paused_ = is_paused;
  if (handle.is_open()) channel_->pause_receiving(*this, is_paused || buffered_bytes_ >= options_.window_bytes);
}

// The timer ends a pause, or a silence.
void StreamClient::on_timer() {
  if (channel_ != nullptr) {
    if (probe_.handle.is_open()) return;
    return channel_->unary("/grpc.health.v1.Health/Check", {}, {world_.clock.now() + kProbeInterval, {}}, probe_);
  }
  rpc::ChannelOptions options;
  options.stream_window_bytes = options_.window_bytes;
  channel_ = failover_.connect(options, *this);
}

void StreamClient::on_connected() {
  is_error_marked_ = false;
  rpc::CallOptions call{std::nullopt, options_.metadata};
  if (!history_.empty()) call.metadata.emplace_back(kPositionHeader, history_);
  channel_->stream(options_.path, lockstep::detail::encode(*request_), call, *this);
  if (is_paused_ || buffered_bytes_ >= options_.window_bytes) channel_->pause_receiving(*this, true);
  arm_probe_timer();
}

void StreamClient::arm_probe_timer() {
  if (options_.can_resume) world_.clock.arm(timer_, world_.clock.now() + kProbeInterval);
}

void StreamClient::on_probed(const rpc::Status& status) {
  if (is_attempt_timeout(status)) return retry("no response");
  // After GOAWAY the stream stays open, but no probe can show that its member is alive.
  if (status.code == rpc::StatusCode::unavailable) return retry(rpc::to_text(status));
  if (status.code == rpc::StatusCode::ok) {
    failover_.forget_failures();
    last_failure_.clear();
  }
  arm_probe_timer();
}

void StreamClient::on_metadata(std::string_view name, std::string_view value) {
  if (name == rpc::kErrorOriginName) is_error_marked_ = true;
  if (name == kCursorHeader) position_field_ = value;
  if (name == kPositionHeader) history_ = value;
}

void StreamClient::on_message(std::string_view message) {
  failover_.forget_failures();
  last_failure_.clear();
  arm_probe_timer();
  has_received_ = true;
  if (position_field_.empty() && options_.can_resume) {
    // A resumed live query begins with its current response, which the client may have already.
    const base::Hash128 hash = base::hash128(message);
    if (std::exchange(last_hash_, hash) == hash) return;
  } else if (!position_field_.empty()) {
    const bool has_field =
        lockstep::detail::check_position(*request_->GetDescriptor(), *response_->GetDescriptor(), position_field_).empty();
    if (!has_field || !lockstep::detail::parse_message(message, *response_)) {
      return end(failure(rpc::StatusCode::internal, "the stream's messages do not fit this program's .proto file; use the service's"));
    }
    lockstep::detail::copy_position(*response_, *request_, position_field_);
  }
  messages_.emplace_back(message);
  buffered_bytes_ += message.size() + kMessageOverheadBytes;
  if (buffered_bytes_ >= options_.window_bytes) channel_->pause_receiving(*this, true);
  if (options_.on_ready) options_.on_ready();
}

void StreamClient::on_status(const rpc::Status& status) {
  if (status.code == rpc::StatusCode::unauthenticated && renew_metadata()) return retry(rpc::to_text(status));
  is_retryable(status, is_error_marked_) ? retry(rpc::to_text(status)) : end(status);
}

bool StreamClient::renew_metadata() {
  ClientMetadata current = options_.current_metadata ? options_.current_metadata() : options_.metadata;
  if (current == options_.metadata || !check_metadata(current).empty()) return false;
  options_.metadata = std::move(current);
  return true;
}

void StreamClient::retry(std::string_view failure) {
  last_failure_ = failover_.member_text() + ": " + std::string(failure);
  if (has_received_ && !options_.can_resume) return end(service::failure(rpc::StatusCode::unavailable, last_failure_));
  failed_at_ = world_.clock.now();
  channel_.reset();
  world_.clock.arm(timer_, world_.clock.now() + failover_.on_failure());
}

void StreamClient::end(rpc::Status status) {
  status_ = std::move(status);
  channel_.reset();
  timer_.disarm();
  if (options_.on_ready) options_.on_ready();
}

}  // namespace service
