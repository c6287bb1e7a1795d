#include "core/etcd/server/client_port.h"

#include <optional>
#include <utility>

#include "core/etcd/auth/auth_service.h"
#include "core/etcd/cluster/cluster_service.h"
#include "core/etcd/debug/log_level_endpoint.h"
#include "core/etcd/debug/profile_endpoint.h"
#include "core/etcd/debug/vars_endpoint.h"
#include "core/etcd/gateway/json_gateway.h"
#include "core/etcd/kv/kv_service.h"
#include "core/etcd/lease/lease_service.h"
#include "core/etcd/lock/election_service.h"
#include "core/etcd/lock/lock_service.h"
#include "core/etcd/maintenance/health_page.h"
#include "core/etcd/maintenance/maintenance_service.h"
#include "core/etcd/maintenance/ready_endpoint.h"
#include "core/etcd/metrics/families.h"
#include "core/etcd/metrics/metrics_endpoint.h"
#include "core/etcd/request/local_call.h"
#include "core/etcd/server/options.h"
#include "core/etcd/ui/load_endpoint.h"
#include "core/etcd/ui/sizes_endpoint.h"
#include "core/etcd/ui/stats_endpoint.h"
#include "core/etcd/ui/ui_page.h"
#include "core/etcd/watch/watch_service.h"
#include "io/address.h"
#include "io/with_network.h"

namespace etcd {

namespace {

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

template <typename T, typename... Args>
T& ClientPort::make(Args&&... args) {
  struct Held final : Part {
    explicit Held(Args&&... with) : value{std::forward<Args>(with)...} {}
    T value;
  };
  auto held = std::make_unique<Held>(std::forward<Args>(args)...);
  T& value = held->value;
  parts_.push_back(std::move(held));
  return value;
}

template <typename Service, typename... Args>
Service& ClientPort::add(Args&&... args) {
  auto& service = make<Service>(std::forward<Args>(args)...);
  service.add_to(*server_);
  return service;
}

ClientPort::ClientPort(RunningMember& member, PasswordQueue& passwords, EarlyClientListener& early_listener)
    : context_(member.context()),
      memory_(context_),
      access_(context_),
      watch_(context_),
      server_(std::make_unique<rpc::Server>(io::with_network(context_.world, early_listener),
                                            client_options(context_.config, memory_.ledger(), memory_.http_ledger(), access_, &watch_))) {
  auto& kv = add<KvService>(context_);
  auto& lease = add<LeaseService>(member.lease_context());
  add<AuthService>(context_, passwords);
  add<MaintenanceService>(context_, memory_.ledger());
  add<ClusterService>(member.cluster_context());
  auto& watch = add<WatchService>(context_);
  // The Lock and Election services are built on these.
  auto& local = make<LocalServices>(kv.range(), kv.txn(), kv.delete_range(), lease.grant(), watch.watch());
  add<LockService>(context_, local);
  add<ElectionService>(context_, local);

  if (context_.config.has_json_gateway) make<JsonGateway>(context_, *server_).add_to(*server_);
  health_.add_to(*server_);
  set_learner(context_.is_learner);
  health_.set_serving(true);
  auto& version = make<VersionPage>();
  version.begin(context_);
  server_->add_http("/version", version);

  if (!context_.config.listen_metrics.empty()) {
    rpc::ServerOptions options;
    options.memory = &memory_.ledger();
    metrics_server_ = std::make_unique<rpc::Server>(io::with_network(context_.world, early_listener), std::move(options));
  }
  auto& metrics = make<MetricsEndpoint>(context_, *server_);
  auto& health = make<HealthPage>(context_);
  auto& life = make<ReadyEndpoint>(context_, ReadyEndpoint::About::life);
  auto& readiness = make<ReadyEndpoint>(context_, ReadyEndpoint::About::readiness);
  auto& ui = make<UiPage>();
  history_ = &make<History>(context_, *server_);
  auto& figures = make<StatsEndpoint>(context_, *history_);
  for (rpc::Server* const server : {server_.get(), metrics_server_.get()}) {
    if (server == nullptr) continue;
    server->add_http("/metrics", metrics);
    server->add_http("/health", health);
    server->add_http("/ui", ui);
    server->add_http("/ui/figures", figures);
    life.add_to(*server);
    readiness.add_to(*server);
  }
  // These endpoints show key names.
  if (context_.config.has_json_gateway) {
    server_->add_http("/ui/load", make<LoadEndpoint>(context_, watch_, watch));
    server_->add_http("/ui/sizes", make<SizesEndpoint>(context_));
  }
  server_->add_http("/debug/vars", make<VarsEndpoint>(context_));
  if (context_.config.tools != nullptr) server_->add_http("/debug/log-level", make<LogLevelEndpoint>(context_));
  if (context_.config.tools != nullptr && context_.config.has_profiles) server_->add_http("/debug/pprof/", make<ProfileEndpoint>(context_));
}

ClientPort::~ClientPort() {
  close();
  while (!parts_.empty()) parts_.pop_back();
}

void ClientPort::close() {
  history_->stop();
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

base::Status ClientPort::listen() {
  const ServerConfig& config = context_.config;
  const rpc::Traffic traffic = config.listen_http.empty() ? rpc::Traffic::all : rpc::Traffic::calls;
  if (base::Status listening = listen_on(*server_, config.listen_client, traffic, addresses_); !listening) return listening;
  return listen_on(*server_, config.listen_http, rpc::Traffic::pages, http_addresses_);
}

std::string ClientPort::metrics() const { return all_families(context_, *server_, nullptr).take(); }

void ClientPort::set_learner(bool is_learner) {
  health_.set_refusal(is_learner ? std::optional(to_status(ErrorId::not_supported_for_learner)) : std::nullopt);
}

void ClientPort::drain(io::Completion& done) {
  health_.set_serving(false);
  watch_.flush();
  server_->drain(done);
}

}  // namespace etcd
