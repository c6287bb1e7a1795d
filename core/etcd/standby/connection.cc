#include "core/etcd/standby/connection.h"

#include "core/api/auth.pb.h"

namespace etcd {

Connection::Connection(const io::World& world, const io::Address& address, const rpc::ChannelOptions& options, base::Duration timeout,
                       OnStatus on_error)
    : clock_(world.clock), timeout_(timeout), on_error_(std::move(on_error)), channel_(std::in_place, world, address, options, nullptr) {}

void Connection::log_in(const std::string& user, const std::string& password, Then then) {
  if (user.empty()) return then();
  etcdserverpb::AuthenticateRequest request;
  request.set_name(user);
  request.set_password(password);
  call_raw("/etcdserverpb.Auth/Authenticate", request, [this, then = std::move(then)](const rpc::Status& status, std::string& bytes) {
    if (status.code != rpc::StatusCode::ok && !is_error(status, ErrorId::auth_not_enabled)) return on_error_(status);
    etcdserverpb::AuthenticateResponse response;
    if (node::parse(response, bytes) && !response.token().empty()) add_metadata("token", response.token());
    then();
  });
}

void Connection::call_raw(std::string_view path, const google::protobuf::MessageLite& request, OnResult then,
                          std::optional<base::Duration> timeout) {
  if (!channel_) return;
  Call& call = calls_.emplace_back();
  call.owner = this;
  call.then = std::move(then);
  channel_->unary(path, request.SerializeAsString(), {clock_.now() + timeout.value_or(timeout_), options_.metadata}, call);
}

void Connection::Call::on_status(const rpc::Status& status) {
  const OnResult callback = std::move(then);
  std::string bytes = std::move(response);
  owner->calls_.remove_if([this](const Call& call) { return &call == this; });
  callback(status, bytes);
}

void Connection::open(Stream& stream, std::string_view path, const google::protobuf::MessageLite& request, bool half_closes) {
  if (!channel_) return;
  channel_->open_stream(path, options_, stream);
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
