#include "sim/service/clients/call_relay.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "core/service/protocol.h"
#include "sim/plan/plan.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr std::uint16_t kRelayPort = 2378;
constexpr std::string_view kRelayedNames = "relayed-names";  // a handler cannot list a call's headers
constexpr std::size_t kRelayQueueBytes = 64;                 // so that a slow client soon pauses the local stream

::service::ClientMetadata relayed_metadata(const rpc::CallContext& call) {
  ::service::ClientMetadata metadata;
  for (const std::string_view name : base::split_nonempty(call.metadata(kRelayedNames).value_or(""), ',')) {
    if (const std::optional<std::string_view> value = call.metadata(name)) metadata.emplace_back(name, *value);
  }
  return metadata;
}

rpc::ServerOptions relay_options() {
  rpc::ServerOptions options;
  options.marks_errors = true;
  return options;
}

}  // namespace

io::Address relay_address(std::uint32_t member) { return {member_name(member), kRelayPort}; }

::service::ClientMetadata relay_metadata(::service::ClientMetadata metadata, const std::string& certificate_name) {
  metadata.emplace_back(::service::kLocalCallerHeader, certificate_name);
  std::string names(::service::kPositionHeader);  // a stream's client adds this one
  for (const auto& [name, value] : metadata) names += "," + name;
  metadata.emplace_back(kRelayedNames, std::move(names));
  return metadata;
}

class CallRelay::UnaryRelay final : private rpc::CallCancelled {
 public:
  UnaryRelay(CallRelay& relay, rpc::UnaryCall& call) : relay_(relay), call_(&call) {}

  void begin(std::list<UnaryRelay>::iterator position, ::service::ClientPool::Request request) {
    call_->on_cancel(*this);
    ticket_ = relay_.pool_.call(std::move(request), [this, position](const rpc::Status& status, const std::string& response) {
      if (call_ != nullptr) status.code == rpc::StatusCode::ok ? call_->respond(response) : call_->fail(status);
      relay_.calls_.erase(position);
    });
  }

 private:
  void on_cancelled() override {
    call_ = nullptr;
    relay_.pool_.cancel(ticket_, {rpc::StatusCode::cancelled, {}});
  }

  CallRelay& relay_;
  rpc::UnaryCall* call_;  // null: its client has gone
  ::service::ClientPool::Ticket ticket_ = 0;
};

class CallRelay::StreamRelay final : public rpc::StreamReceiver, private rpc::ClientCall, private rpc::ChannelListener {
 public:
  StreamRelay(CallRelay& relay, rpc::StreamCall& call, const std::string& path) : relay_(relay), call_(call), path_(path) {}

  std::list<StreamRelay>::iterator position;

 private:
  // rpc::StreamReceiver and rpc::ClientCall both call this: first with the request, and then with each response.
  void on_message(std::string_view message) override {
    if (channel_ == nullptr) {
      channel_ = relay_.port_->connect(*this);
      return channel_->stream(path_, message, {std::nullopt, relayed_metadata(call_)}, *this);
    }
    call_.send(message);
    if (call_.has_room(kRelayQueueBytes)) return;
    channel_->pause_receiving(*this, true);
    call_.want_room();
  }
  void on_room() override { channel_->pause_receiving(*this, false); }
  void on_half_close() override {}
  void on_cancelled() override { relay_.streams_.erase(position); }

  void on_metadata(std::string_view name, std::string_view value) override {
    for (const std::string_view known : {::service::kCursorHeader, ::service::kPositionHeader}) {
      if (name == known) call_.set_response_metadata(known, value);
    }
  }
  void on_status(const rpc::Status& status) override {
    call_.finish(status);
    relay_.streams_.erase(position);
  }
  // A call on a closed port ends by itself.
  void on_connected() override {}
  void on_disconnected(const base::Error& /*why*/) override {}

  CallRelay& relay_;
  rpc::StreamCall& call_;
  const std::string& path_;
  std::unique_ptr<::service::MemberChannel> channel_;
};

class CallRelay::Method final : public rpc::UnaryHandler, public rpc::StreamHandler {
 public:
  Method(CallRelay& relay, std::string path, bool is_write) : relay_(relay), path_(std::move(path)), is_write_(is_write) {}

 private:
  void handle(rpc::UnaryCall& call, std::string_view request) override {
    using Kind = ::service::ClientPool::Kind;
    UnaryRelay& relay = relay_.calls_.emplace_back(relay_, call);
    relay.begin(std::prev(relay_.calls_.end()),
                {is_write_ ? Kind::write : Kind::read, path_, std::string(request), call.deadline(), relayed_metadata(call)});
  }
  rpc::StreamReceiver* open(rpc::StreamCall& call) override {
    StreamRelay& relay = relay_.streams_.emplace_back(relay_, call, path_);
    relay.position = std::prev(relay_.streams_.end());
    return &relay;
  }

  CallRelay& relay_;
  const std::string path_;
  const bool is_write_;
};

CallRelay::CallRelay(const io::World& world, const lockstep::detail::Definition& definition, std::size_t idle_clients_max)
    : port_(std::make_shared<::service::LocalPort>(world)),
      pool_(world, *port_, {definition.authenticator.has_value(), idle_clients_max}),
      server_(world, relay_options()) {
  for (const lockstep::detail::Method& method : definition.methods) {
    const std::string path = "/" + definition.name + "/" + method.name;
    Method& handler = methods_.emplace_back(*this, path, method.is_write);
    if (method.is_stream) server_.add_stream(path, handler);
    else server_.add_unary(path, handler);
  }
  health_.add_to(server_);
  health_.set_serving(true);
}

CallRelay::~CallRelay() = default;

void CallRelay::listen(const std::string& host) { static_cast<void>(server_.listen({host, kRelayPort})); }

}  // namespace sim::service
