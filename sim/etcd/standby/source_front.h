// sim/etcd/standby/source_front.h: a gRPC proxy between the standby and a member of its source, which gives the source the traits of the
// plan (cutover.h).
//
// The source's members are Lockstep servers, which have none of etcd's bugs and would notice a real divergence themselves. So the proxy
// changes their responses into those of such an etcd member. Other clients do not use it.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/rpc/client.h"
#include "core/rpc/server.h"
#include "sim/etcd/standby/cutover.h"

namespace sim::etcd::inline lockstep_internal {

class SourceFront {
 public:
  enum class Role : std::uint8_t {
    member,    // it forwards to `member`
    balancer,  // it draws a member for each call
  };

  // It runs in the process of `member`, whose state is `machine`.
  SourceFront(const io::World& world, Cutover& cutover, std::uint32_t member, Role role, ::etcd::StateMachine& machine);
  ~SourceFront();

 private:
  class Relay;
  struct Route final : rpc::StreamHandler {
    Route(SourceFront& owner, std::string its_path) : front(owner), path(std::move(its_path)) {}
    rpc::StreamReceiver* open(rpc::StreamCall& call) override;
    SourceFront& front;
    const std::string path;
  };

  base::Duration now() const { return cutover_.nodes.at(member_)->host().now().since_start(); }
  bool has_valid_token(const rpc::StreamCall& call, std::string_view path) const;
  std::shared_ptr<rpc::Channel> next_channel();

  const io::World& world_;
  Cutover& cutover_;
  const std::uint32_t member_;
  const Role role_;
  ::etcd::StateMachine& machine_;
  std::int64_t lost_revisions_ = 0;
  bool has_other_keys_ = false;
  std::uint64_t call_count_ = 0;
  std::list<Route> routes_;
  std::map<std::uint32_t, std::shared_ptr<rpc::Channel>> channels_;  // by member
  std::list<Relay> relays_;
  rpc::Server server_;  // last, because its destructor cancels the relays
};

}  // namespace sim::etcd
