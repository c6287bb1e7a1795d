// core/node/server/client_port.h: the gRPC services and HTTP endpoints for clients, and their listeners.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/node/cluster/member_operation.h"
#include "core/node/maintenance/store_reading.h"
#include "core/node/server/client_memory.h"
#include "core/node/server/early_client_listener.h"
#include "core/node/server/http_access.h"
#include "core/rpc/health.h"
#include "core/rpc/server.h"
#include "io/completion.h"

namespace node::inline lockstep_internal {

// The gRPC addresses that a member binds at its start.
inline const std::vector<io::Address>& first_client_addresses(const Config& config) {
  return config.listen_interim.empty() ? config.listen_client : config.listen_interim;
}

class ClientPort {
 public:
  // All arguments must outlive it. `early_listener` is already bound to the configured addresses.
  ClientPort(ClusterContext& cluster, EarlyClientListener& early_listener);
  ClientPort(const ClientPort&) = delete;
  ClientPort& operator=(const ClientPort&) = delete;
  ~ClientPort();

  // Listens on the addresses that serve only metrics and health. They respond even before the member can serve clients.
  base::Status listen_for_metrics();
  // Listens on all other addresses, unless it does already.
  base::Status listen();
  // Listens before the member serves clients, so that its operator can reach it. Health checks fail until then.
  void serve_administrators();
  // The same for the administration socket alone. Other clients keep waiting.
  void serve_admin_socket();
  // After listen(), listens on the addresses that Config::listen_interim has kept closed. May be called again, also after an error.
  base::Status listen_on_deferred();
  // The gRPC addresses, with the ports that were actually bound.
  const std::vector<io::Address>& addresses() const { return addresses_; }
  // The HTTP-only addresses, with the ports that were actually bound.
  const std::vector<io::Address>& http_addresses() const { return http_addresses_; }

  // The text of /metrics, without the process metrics. Requires: is_open().
  std::string metrics() const;

  // A learner rejects even health checks (behaviour reference §7.6).
  void set_learner(bool is_learner);

  // Refuses new requests, except for metrics and health. Completes `done` when none is left, unless close() comes first. Requires:
  // is_open().
  void drain(io::Completion& done, rpc::Drain kind);
  // Ends all open calls. May be called twice.
  void close();
  bool is_open() const { return server_ != nullptr; }

  // --- for RunningApplication::add_to() ---
  // Creates a service or an endpoint, which lives as long as the port.
  template <typename T, typename... Args>
  T& make(Args&&... args);
  // Makes a service and registers it.
  template <typename Service, typename... Args>
  Service& add(Args&&... args);

  // Serves the endpoint on the metrics listeners too.
  void add_monitoring(std::string_view path, rpc::HttpHandler& endpoint);
  rpc::Server& server() { return *server_; }
  rpc::HealthService& health() { return health_; }
  StoreReaderPool& store_readers() { return store_readers_; }

 private:
  struct Part {
    virtual ~Part() = default;
  };
  void listen_on_admin_socket();

  Context& context_;
  ClientMemory memory_;
  HttpAccess access_;
  StoreReaderPool store_readers_{memory_.ledger()};
  std::vector<io::Address> addresses_;
  std::vector<io::Address> http_addresses_;
  bool has_tried_admin_socket_ = false;
  std::vector<std::unique_ptr<Part>> parts_;  // later parts depend on earlier ones
  rpc::HealthService health_;
  std::unique_ptr<rpc::Server> server_;          // destroyed first, because its calls refer to the services
  std::unique_ptr<rpc::Server> metrics_server_;  // also destroyed early; null if not configured
};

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

}  // namespace node
