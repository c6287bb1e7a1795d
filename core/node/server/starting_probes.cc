#include "core/node/server/starting_probes.h"

#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "core/node/maintenance/health_page.h"
#include "core/node/metrics/families.h"
#include "core/node/metrics/metrics_text.h"
#include "core/peer/bootstrap_check.h"
#include "io/with_network.h"

namespace node::inline lockstep_internal {

StartingProbes::StartingProbes(const io::World& world, EarlyClientListener& early_listener, std::vector<io::Address> addresses,
                               std::string_view reason, const Repairs* repairs)
    : world_(io::with_network(world, early_listener)), addresses_(std::move(addresses)), reason_(reason), repairs_(repairs) {
  world_.clock.arm(timer_, world_.clock.now() + std::chrono::seconds(repairs == nullptr ? 1 : 0));
}

void StartingProbes::on_timer() {
  server_ = std::make_unique<rpc::Server>(world_, rpc::ServerOptions());
  for (const std::string_view path : {"/livez", "/livez/serializable_read", "/readyz", "/readyz/", "/health", "/metrics"})
    server_->add_http(path, *this);
  if (!reason_.empty()) server_->add_http("/", *this);  // every other path
  for (const io::Address& address : addresses_) {
    const base::Result<io::Address> bound = server_->listen(address, rpc::Traffic::pages);
    ASSERT(bound.has_value());  // the listener is open already
  }
}

void StartingProbes::handle(rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  const bool is_probe = request.path.starts_with("/livez") || request.path == "/metrics";
  if (repairs_ != nullptr && request.path == "/health") return call.respond(health_answer("SELF-REPAIR"));
  if (request.path == "/health") return call.respond(health_answer(request.parameter("serializable") == "true" ? "" : "RAFT NO LEADER"));
  if (!reason_.empty() && !is_probe) return call.respond(rpc::http_error(503, reason_));
  if (request.path.starts_with("/readyz")) return call.respond(rpc::http_error(503, "the member is waiting for the other members"));
  rpc::HttpResponse response;
  response.body = "ok\n";
  if (request.path == "/metrics") {
    MetricsText text;
    text.gauge("etcd_server_has_leader", "1 if this member knows a leader, otherwise 0.", 0);
    if (reason_ == peer::kAwaitsFoundingText)
      text.gauge("lockstep_awaits_founding", "1 while this member is empty and waits for its peers or for `lockstep found`.", 1);
    if (repairs_ != nullptr) add_repair_families(text, *repairs_, true);
    response.content_type = "text/plain; version=0.0.4; charset=utf-8";
    response.body = text.take();
  }
  call.respond(std::move(response));
}

}  // namespace node
