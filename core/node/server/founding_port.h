// core/node/server/founding_port.h: the administration socket of a member that awaits founding (core/peer/bootstrap_check.h).
//
// It takes the operator's request to found the cluster, and tells other commands why the member does not serve. The client ports never
// take that request, because they cannot authenticate a client before the member runs.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string_view>

#include "core/node/config.h"
#include "core/node/server/early_client_listener.h"
#include "core/peer/bootstrap_check.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

// Its request and its response are empty. It fails with `unavailable` if a later attempt may succeed, and otherwise with
// `failed_precondition`. A member that has a WAL lacks the method.
inline constexpr std::string_view kFoundPath = "/lockstep.Founding/Found";

// Whether a member that has no WAL and does not join must await founding, if its initial cluster has this many members.
bool must_await_founding(const Config& config, std::size_t member_count);

class FoundingPort final : private rpc::UnaryHandler {
 public:
  using Found = std::function<void(peer::FoundingCallback done)>;

  // Takes over the listener of `socket`, and returns it when it is destroyed. The callbacks that `found` gets must not outlive it.
  FoundingPort(const io::World& world, EarlyClientListener& early_listener, const io::Address& socket, Found found);
  ~FoundingPort();
  FoundingPort(const FoundingPort&) = delete;
  FoundingPort& operator=(const FoundingPort&) = delete;

 private:
  struct Request;
  struct Refusal final : rpc::UnaryHandler {
    void handle(rpc::UnaryCall& call, std::string_view request) override;
  };

  void handle(rpc::UnaryCall& call, std::string_view request) override;

  const io::World world_;
  const Found found_;
  Refusal refusal_;
  std::list<Request> requests_;
  std::unique_ptr<rpc::Server> server_;  // destroyed first, because it cancels the requests
};

}  // namespace node
