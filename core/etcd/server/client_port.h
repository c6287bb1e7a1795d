// core/etcd/server/client_port.h: the services and pages that clients reach, and the listeners for them.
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
  // All of them outlive it. `door` is open at the addresses of the configuration.
  ClientPort(RunningMember& member, PasswordQueue& passwords, EarlyClientListener& door);
  ClientPort(const ClientPort&) = delete;
  ClientPort& operator=(const ClientPort&) = delete;
  ~ClientPort();

  // On the addresses for metrics and health alone, which say so as well while the member cannot serve yet.
  base::Status listen_for_metrics();
  // On each of the others.
  base::Status listen();
  // Those for calls, with the ports that were chosen.
  const std::vector<io::Address>& addresses() const { return addresses_; }
  // Those for pages alone, likewise.
  const std::vector<io::Address>& http_addresses() const { return http_addresses_; }

  // What stands on /metrics, without the process. Requires: is_open().
  std::string metrics() const;

  // A learner does not even say that it is well (behaviour reference §7.6).
  void set_learner(bool is_learner);

  // Takes no new request but for metrics and health; `done` is told when none is left, unless close() comes first. Requires: is_open().
  void drain(io::Completion& done);
  // Ends what is still open. May come twice.
  void close();
  bool is_open() const { return server_ != nullptr; }

 private:
  struct Part {
    virtual ~Part() = default;
  };
  // Makes a service or a page, which stays as long as the port.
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
  std::vector<std::unique_ptr<Part>> parts_;  // later ones lean on earlier ones
  History* history_ = nullptr;                // one of them
  rpc::HealthService health_;
  std::unique_ptr<rpc::Server> server_;          // first to go: its calls belong to the services
  std::unique_ptr<rpc::Server> metrics_server_;  // likewise; null: nobody asked for one
};

}  // namespace etcd
