#include "core/node/server/founding_port.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/rpc/routes.h"
#include "io/with_network.h"

namespace node::inline lockstep_internal {

namespace {

bool is_loopback_url(const std::string& url) {
  const base::Result<io::Address> address = peer_address(url);
  if (!address) return false;
  const std::string& host = address->host;
  return host == "localhost" || host == "::1" || (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

}  // namespace

bool must_await_founding(const Config& config, std::size_t member_count) {
  if (!config.awaits_founding || config.listen_peer.empty()) return false;
  return member_count != 1 || !std::ranges::all_of(config.initial_advertise_peer_urls, is_loopback_url);
}

struct FoundingPort::Request final : rpc::CallCancelled {
  explicit Request(rpc::UnaryCall& its_call) : call(&its_call) { call->on_cancel(*this); }
  void on_cancelled() override { call = nullptr; }

  void answer(const base::Status& result) const {
    if (call == nullptr) return;
    if (result) return call->respond(std::string_view());
    const bool may_retry = result.error().code == base::Code::unavailable;
    call->fail({may_retry ? rpc::StatusCode::unavailable : rpc::StatusCode::failed_precondition, result.error().detail});
  }

  rpc::UnaryCall* call;  // null: the client has gone
};

FoundingPort::FoundingPort(const io::World& world, EarlyClientListener& early_listener, const io::Address& socket, Found found)
    : world_(io::with_network(world, early_listener)),
      found_(std::move(found)),
      server_(std::make_unique<rpc::Server>(world_, rpc::ServerOptions())) {
  server_->add_unary(kFoundPath, *this);
  server_->add_unary(rpc::kAnyMethodPath, refusal_);  // UNIMPLEMENTED would make an archiver give up
  if (const base::Result<io::Address> bound = server_->listen(socket); !bound) {
    world_.observer.log(io::Level::error, "this member has no administration socket, so found the cluster at another one",
                        {{"error", std::string_view(bound.error().detail)}});
  }
}

FoundingPort::~FoundingPort() = default;

void FoundingPort::handle(rpc::UnaryCall& call, std::string_view /*request*/) {
  found_([this, request = requests_.emplace(requests_.end(), call)](const base::Status& result) {
    request->answer(result);
    requests_.erase(request);
  });
}

void FoundingPort::Refusal::handle(rpc::UnaryCall& call, std::string_view /*request*/) {
  call.fail({rpc::StatusCode::unavailable, std::string(peer::kAwaitsFoundingText)});
}

}  // namespace node
