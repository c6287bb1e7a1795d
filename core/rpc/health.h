// core/rpc/health.h: the standard health service (grpc.health.v1.Health).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/rpc/server.h"

namespace rpc::inline lockstep_internal {

// Check answers SERVING or NOT_SERVING for a known name and NOT_FOUND for any other; Watch sends the state at
// once and at each change, and SERVICE_UNKNOWN, for good, for any other name. Not serving until told so.
class HealthService final : private UnaryHandler, private StreamHandler {
 public:
  HealthService();
  HealthService(const HealthService&) = delete;
  HealthService& operator=(const HealthService&) = delete;
  ~HealthService();  // Requires: the server is gone

  void add_to(Server& server);
  // At first only "" is known, as in etcd. This adds the name of each service that the server has now. All share one state.
  void add_names_of(const Server& server);
  void set_serving(bool serving);
  // With false, each name but "" is NOT_SERVING whatever set_serving() says. The process itself lives, and "" stands for that.
  void set_services_available(bool are_available);
  // New calls end with this, until told otherwise: the owner is of a kind that does not say how it is.
  void set_refusal(std::optional<Status> refusal) { refusal_ = std::move(refusal); }

 private:
  class Watcher;

  bool is_serving(std::string_view name) const { return serving_ && (name.empty() || are_services_available_); }
  void handle(UnaryCall& call, std::string_view request) override;
  StreamReceiver* open(StreamCall& call) override;

  std::set<std::string, std::less<>> names_ = {""};
  bool serving_ = false;
  bool are_services_available_ = true;
  std::optional<Status> refusal_;
  std::map<std::uint64_t, std::unique_ptr<Watcher>> watchers_;  // by number of opening
  std::uint64_t next_number_ = 1;
};

}  // namespace rpc
