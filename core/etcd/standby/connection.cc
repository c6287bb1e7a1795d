#include "core/etcd/standby/connection.h"

#include "core/api/auth.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/base/proto_wire.h"

namespace etcd::inline lockstep_internal {

etcdserverpb::ResponseHeader header_of_response(std::string_view response) {
  etcdserverpb::ResponseHeader header;
  const bool has_header = base::take_varint(response) == base::wire::tag(1, base::wire::kBytes);
  const std::optional<std::string_view> bytes = has_header ? base::wire::take_bytes(response) : std::nullopt;
  if (bytes && !node::parse(header, *bytes)) header.Clear();
  return header;
}

etcdserverpb::RangeRequest empty_read() {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_count_only(true);
  return request;
}

Connection::Connection(const io::World& world, const io::Address& address, const rpc::ChannelOptions& options, base::Duration timeout,
                       OnStatus on_error)
    : clock_(world.clock), timeout_(timeout), on_error_(std::move(on_error)), channel_(std::in_place, world, address, options, nullptr) {}

void Connection::log_in(const std::string& user, const std::string& password, Then then) {
  if (user.empty()) return then();
  etcdserverpb::AuthenticateRequest request;
  request.set_name(user);
  request.set_password(password);
  login_request_ = request.SerializeAsString();
  renew_token(
      [this, then = std::move(then)](const rpc::Status& status) { status.code == rpc::StatusCode::ok ? then() : on_error_(status); });
}

// Hundreds of calls may find the token expired at once, and each login costs the server a bcrypt hash. So they share one login.
void Connection::renew_token(OnStatus then) {
  ASSERT(!login_request_.empty());
  awaiting_token_.push_back(std::move(then));
  if (awaiting_token_.size() > 1) return;
  // Some releases of etcd refuse a login that carries an expired token.
  const std::string expired = std::exchange(token_, {});
  send("/etcdserverpb.Auth/Authenticate", login_request_, timeout_, [this](const rpc::Status& status, std::string& bytes) {
    etcdserverpb::AuthenticateResponse response;
    if (status.code == rpc::StatusCode::ok && node::parse(response, bytes)) token_ = response.token();
    ++login_count_;
    for (const OnStatus& waiting : std::exchange(awaiting_token_, {})) {
      if (channel_) waiting(is_error(status, ErrorId::auth_not_enabled) ? rpc::Status() : status);
    }
  });
  token_ = expired;
}

void Connection::call_raw(std::string_view path, const google::protobuf::MessageLite& request, OnResult then,
                          std::optional<base::Duration> timeout) {
  const std::string bytes = request.SerializeAsString();
  const base::Duration time = timeout.value_or(timeout_);
  if (login_request_.empty()) return send(path, bytes, time, std::move(then));
  const OnStatus repeat = [this, path = std::string(path), bytes, time, then](const rpc::Status& login) {
    std::string no_response;
    login.code == rpc::StatusCode::ok ? send(path, bytes, time, then) : then(login, no_response);
  };
  // A JWT expires however often it is used, and any change of users or roles invalidates it.
  send(path, bytes, time, [this, repeat, then, login_count = login_count_](const rpc::Status& status, std::string& response) {
    if (!is_error(status, ErrorId::invalid_auth_token) && !is_error(status, ErrorId::auth_old_revision)) return then(status, response);
    login_count == login_count_ ? renew_token(repeat) : repeat({});
  });
}

void Connection::send(std::string_view path, std::string_view request, base::Duration timeout, OnResult then) {
  if (!channel_) return;
  Call& call = calls_.emplace_back();
  call.owner = this;
  call.then = std::move(then);
  channel_->unary(path, request, call_options(clock_.now() + timeout), call);
}

rpc::CallOptions Connection::call_options(std::optional<base::Instant> deadline) const {
  rpc::CallOptions options{deadline, metadata_};
  if (!token_.empty()) options.metadata.emplace_back("token", token_);
  return options;
}

void Connection::Call::on_status(const rpc::Status& status) {
  Connection& connection = *owner;
  const OnResult callback = std::move(then);
  std::string bytes = std::move(response);
  connection.calls_.remove_if([this](const Call& call) { return &call == this; });
  callback(status.code == rpc::StatusCode::ok ? connection.check_member(bytes) : status, bytes);
}

rpc::Status Connection::check_member(std::string_view response) {
  if (!requires_one_member_) return {};
  const etcdserverpb::ResponseHeader header = header_of_response(response);
  if (member_ == 0) {
    member_ = header.member_id();
    cluster_ = header.cluster_id();
  }
  if (header.member_id() == 0 || header.member_id() == member_) return {};
  return {rpc::StatusCode::failed_precondition, "several members respond on one connection, so " + std::string(kIsProxyAdvice)};
}

void Connection::read_cluster_id(const std::function<void(std::uint64_t)>& then) {
  if (!channel_) return;
  identity_.on_data = [this, then](std::string_view response) {
    const std::uint64_t cluster = header_of_response(response).cluster_id();
    cancel(identity_);
    then(cluster);
  };
  identity_.on_end = [then](const rpc::Status& /*status*/) { then(0); };
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key(std::string(1, '\0'));
  channel_->open_stream(kWatchPath, call_options(clock_.now() + timeout_), identity_);
  channel_->send(identity_, request.SerializeAsString());
}

void Connection::open(Stream& stream, std::string_view path, const google::protobuf::MessageLite& request, bool half_closes) {
  if (!channel_) return;
  channel_->open_stream(path, call_options(std::nullopt), stream);
  channel_->send(stream, request.SerializeAsString());
  if (half_closes) channel_->half_close(stream);
}

void Connection::pause(Stream& stream, bool is_paused) {
  if (channel_ && stream.handle.is_open()) channel_->pause_receiving(stream, is_paused);
}

void Connection::cancel(Stream& stream) {
  if (channel_) channel_->cancel(stream);
}

}  // namespace etcd
