// core/etcd/server/server.h: one etcd member, on any world. The daemon and the simulator run this same code.
#pragma once

#include <memory>
#include <utility>

#include "core/etcd/config.h"
#include "core/node/server/server.h"
#include "io/world.h"

namespace etcd::inline lockstep_internal {

// Requires: validate(config) succeeded.
std::unique_ptr<node::Application> make_application(const io::World& world, ServerConfig config);

class Server : public node::Server {
 public:
  Server(const io::World& world, ServerConfig config, node::ServerListener& listener, node::HostNames* names = nullptr,
         node::ClusterFinder* finder = nullptr);
};

}  // namespace etcd
