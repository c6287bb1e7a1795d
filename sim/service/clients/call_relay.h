// sim/service/clients/call_relay.h: the program around an embedded member. It has a server of its own, and makes its clients' calls in the process.
//
// Simulated clients reach it as they reach a client port, so the usual oracles judge these calls too. A unary call goes through
// service::ClientPool, with its sessions and retries. A stream goes straight to the local port, and its client resumes it.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "core/rpc/health.h"
#include "core/rpc/server.h"
#include "core/service/local/client_pool.h"
#include "core/service/local/local_port.h"
#include "lockstep/definition.h"

namespace sim::service::inline lockstep_internal {

io::Address relay_address(std::uint32_t member);
// Returns the headers with which a relay passes on this metadata, and the name in the client's certificate.
::service::ClientMetadata relay_metadata(::service::ClientMetadata metadata, const std::string& certificate_name);

class CallRelay {
 public:
  CallRelay(const io::World& world, const lockstep::detail::Definition& definition, std::size_t idle_clients_max);
  CallRelay(const CallRelay&) = delete;
  CallRelay& operator=(const CallRelay&) = delete;
  ~CallRelay();

  const std::shared_ptr<::service::LocalPort>& port() const { return port_; }
  // If the port is not available, clients take that for a member that is down.
  void listen(const std::string& host);

 private:
  class Method;
  class UnaryRelay;
  class StreamRelay;

  const std::shared_ptr<::service::LocalPort> port_;
  ::service::ClientPool pool_;
  std::list<Method> methods_;
  std::list<UnaryRelay> calls_;
  std::list<StreamRelay> streams_;
  rpc::HealthService health_;
  rpc::Server server_;  // last, because its destructor cancels the calls
};

}  // namespace sim::service
