#include "core/node/server/client_port.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/node/cluster/cluster_service.h"
#include "core/node/cluster/upgrade_service.h"
#include "core/node/debug/profile_endpoint.h"
#include "core/node/debug/vars_endpoint.h"
#include "core/node/maintenance/admin_service.h"
#include "core/node/maintenance/health_page.h"
#include "core/node/maintenance/ready_endpoint.h"
#include "core/node/metrics/families.h"
#include "core/node/metrics/metrics_endpoint.h"
#include "core/node/request/running_application.h"
#include "core/node/server/options.h"
#include "core/node/tracing/request_observer.h"
#include "io/address.h"
#include "io/with_network.h"

namespace node::inline lockstep_internal {

namespace {

rpc::Traffic client_traffic(const Config& config) { return config.listen_http.empty() ? rpc::Traffic::all : rpc::Traffic::calls; }

base::Status listen_on(rpc::Server& server, const std::vector<io::Address>& addresses, rpc::Traffic traffic,
                       std::vector<io::Address>& bound) {
  for (const io::Address& address : addresses) {
    base::Result<io::Address> one = server.listen(address, traffic);
    if (!one) return base::fail(one.error());
    bound.push_back(std::move(*one));
  }
  return {};
}

}  // namespace

ClientPort::ClientPort(ClusterContext& cluster, EarlyClientListener& early_listener)
    : context_(cluster.context),
      memory_(context_),
      access_(context_),
      server_(std::make_unique<rpc::Server>(io::with_network(context_.world, early_listener),
                                            client_options(context_.config, context_.tuning, memory_.ledger(), memory_.http_ledger(),
                                                           access_, &context_.application->request_observer()))) {
  add<AdminService>(context_, store_readers_);
  add<ClusterService>(cluster);
  add<UpgradeService>(context_);
  health_.add_to(*server_);
  set_learner(context_.is_learner);
  health_.set_serving(true);
  if (!context_.config.listen_metrics.empty()) {
    rpc::ServerOptions options;
    options.memory = &memory_.ledger();
    if (context_.tuning.refuses_foreign_pages) options.http_access = &access_;
    metrics_server_ = std::make_unique<rpc::Server>(io::with_network(context_.world, early_listener), std::move(options));
  }
  add_monitoring("/metrics", make<MetricsEndpoint>(context_, *server_));
  add_monitoring("/health", make<HealthPage>(context_));
  for (const ReadyEndpoint::About about : {ReadyEndpoint::About::life, ReadyEndpoint::About::readiness}) {
    auto& probe = add<ReadyEndpoint>(context_, about);
    if (metrics_server_ != nullptr) probe.add_to(*metrics_server_);
  }
  server_->add_http("/debug/vars", make<VarsEndpoint>(context_));
  if (context_.config.tools != nullptr && context_.config.has_profiles) server_->add_http("/debug/pprof/", make<ProfileEndpoint>(context_));
  context_.application->add_to(*this);
}

void ClientPort::add_monitoring(std::string_view path, rpc::HttpHandler& endpoint) {
  server_->add_http(path, endpoint);
  if (metrics_server_ != nullptr) metrics_server_->add_http(path, endpoint);
}

ClientPort::~ClientPort() {
  close();
  while (!parts_.empty()) parts_.pop_back();
}

void ClientPort::close() {
  context_.application->on_port_closing();
  metrics_server_.reset();
  server_.reset();
}

base::Status ClientPort::listen_for_metrics() {
  if (metrics_server_ == nullptr) return {};
  std::vector<io::Address> addresses;
  if (base::Status listening = listen_on(*metrics_server_, context_.config.listen_metrics, rpc::Traffic::pages, addresses); !listening)
    return listening;
  for (const io::Address& address : addresses) {
    const std::string url = io::to_url(address);
    context_.world.observer.log(io::Level::info, "serving metrics", {{"address", std::string_view(url)}});
  }
  return {};
}

// Some file systems have no sockets, which is no reason to stop serving.
void ClientPort::listen_on_admin_socket() {
  const std::optional<io::Address>& socket = context_.config.admin_socket;
  if (!socket || std::exchange(has_tried_admin_socket_, true)) return;
  const base::Result<io::Address> bound = server_->listen(*socket, rpc::Traffic::all);
  if (bound) {
    context_.world.observer.log(io::Level::info, "serving administrators", {{"socket", std::string_view(socket->host)}});
    return;
  }
  context_.world.observer.log(io::Level::error,
                              "this member has no administration socket; remove the cause and restart it, or use --admin-names",
                              {{"error", std::string_view(bound.error().detail)}});
}

base::Status ClientPort::listen() {
  listen_on_admin_socket();
  if (!addresses_.empty()) return {};
  const Config& config = context_.config;
  if (base::Status listening = listen_on(*server_, first_client_addresses(config), client_traffic(config), addresses_); !listening)
    return listening;
  return listen_on(*server_, config.listen_http, rpc::Traffic::pages, http_addresses_);
}

void ClientPort::serve_administrators() {
  if (context_.is_serving) return;
  health_.set_serving(false);
  const base::Status listening = listen();
  ASSERT(listening.has_value());  // the early listener has bound these addresses, and holds them until the member stops
}

void ClientPort::serve_admin_socket() {
  if (context_.is_serving) return;
  health_.set_serving(false);
  listen_on_admin_socket();
}

base::Status ClientPort::listen_on_deferred() {
  const Config& config = context_.config;
  const auto bound = static_cast<std::ptrdiff_t>(addresses_.size() - config.listen_interim.size());
  return listen_on(*server_, {config.listen_client.begin() + bound, config.listen_client.end()}, client_traffic(config), addresses_);
}

std::string ClientPort::metrics() const { return all_families(context_, *server_, nullptr).take(); }

void ClientPort::set_learner(bool is_learner) {
  health_.set_refusal(is_learner ? std::optional(to_status(ErrorId::not_supported_for_learner)) : std::nullopt);
}

void ClientPort::drain(io::Completion& done, rpc::Drain kind) {
  health_.set_serving(false);
  context_.application->request_observer().flush();
  server_->drain(done, kind);
}

}  // namespace node
