// core/etcd/server/client_port.h: the gRPC services and HTTP endpoints for clients, and their listeners.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/auth/password_queue.h"
#include "core/etcd/cluster/http_pages.h"
#include "core/etcd/server/client_memory.h"
#include "core/etcd/server/early_client_listener.h"
#include "core/etcd/server/http_access.h"
#include "core/etcd/server/running_member.h"
#include "core/etcd/tracing/request_observer.h"
#include "core/etcd/ui/history.h"
#include "core/rpc/health.h"
#include "core/rpc/server.h"
#include "io/completion.h"

namespace etcd {

class ClientPort {
 public:
  // All arguments must outlive it. `early_listener` is already bound to the configured addresses.
  ClientPort(RunningMember& member, PasswordQueue& passwords, EarlyClientListener& early_listener);
  ClientPort(const ClientPort&) = delete;
  ClientPort& operator=(const ClientPort&) = delete;
  ~ClientPort();

  // Listens on the addresses that serve only metrics and health. They respond even before the member can serve clients.
  base::Status listen_for_metrics();
  // Listens on all other addresses.
  base::Status listen();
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
  void drain(io::Completion& done);
  // Ends all open calls. May be called twice.
  void close();
  bool is_open() const { return server_ != nullptr; }

 private:
  struct Part {
    virtual ~Part() = default;
  };
  // Creates a service or an endpoint, which lives as long as the port.
  template <typename T, typename... Args>
  T& make(Args&&... args);
  // Makes a service and registers it.
  template <typename Service, typename... Args>
  Service& add(Args&&... args);

  ServiceContext& context_;
  ClientMemory memory_;
  HttpAccess access_;
  RequestObserver watch_;
  std::vector<io::Address> addresses_;
  std::vector<io::Address> http_addresses_;
  std::vector<std::unique_ptr<Part>> parts_;  // later parts depend on earlier ones
  History* history_ = nullptr;                // one of them
  rpc::HealthService health_;
  std::unique_ptr<rpc::Server> server_;          // destroyed first, because its calls refer to the services
  std::unique_ptr<rpc::Server> metrics_server_;  // also destroyed early; null if not configured
};

}  // namespace etcd
