#include "core/rpc/client.h"

#include "core/base/assert.h"
#include "core/rpc/client_connection.h"

namespace rpc::inline lockstep_internal {
namespace {

OpenCall& open(const ClientCall& call) {
  OpenCall* const found = OpenCall::of(call);
  ASSERT(found != nullptr);  // it has not been started, or has had its on_status()
  return *found;
}

// The connection that the call was started on: new ones may go over another by now.
ClientConnection& home_of(const OpenCall& call) { return static_cast<ClientConnection&>(call.owner()); }

}  // namespace

Channel::Channel(const io::World& world, const io::Address& address, ChannelOptions options, ChannelListener* listener)
    : connection_(new ClientConnection(world, address, options, listener)) {}
Channel::~Channel() { connection_->abandon(); }

bool Channel::is_connected() const { return connection_->is_connected(); }
bool Channel::is_closed() const { return connection_->is_closed(); }
std::size_t Channel::unsent_bytes() const { return connection_->unsent_bytes(); }

ClientConnection& Channel::for_new_call() {
  if (connection_->is_used_up()) connection_ = &connection_->replace();
  return *connection_;
}

void Channel::unary(std::string_view path, std::string_view request, const CallOptions& options, ClientCall& call) {
  for_new_call().start(OpenCall::Kind::unary, path, request, options, call);
}

void Channel::open_stream(std::string_view path, const CallOptions& options, ClientCall& call) {
  for_new_call().start(OpenCall::Kind::stream, path, std::nullopt, options, call);
}

void Channel::send(ClientCall& call, std::string_view message) { home_of(open(call)).send(open(call), message); }
void Channel::send_begin(ClientCall& call, std::string_view begin, std::size_t missing_bytes) {
  home_of(open(call)).send(open(call), begin, missing_bytes);
}
std::size_t Channel::queued_bytes(const ClientCall& call) const { return open(call).queue.size(); }
void Channel::want_room(ClientCall& call) { home_of(open(call)).want_room(open(call)); }
void Channel::half_close(ClientCall& call) { home_of(open(call)).half_close(open(call)); }
void Channel::pause_receiving(ClientCall& call, bool paused) { home_of(open(call)).pause_receiving(open(call), paused); }

void Channel::cancel(ClientCall& call) {
  if (OpenCall* const found = OpenCall::of(call)) found->drop();
}

}  // namespace rpc
