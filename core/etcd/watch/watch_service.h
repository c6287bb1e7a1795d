// core/etcd/watch/watch_service.h: the service etcdserverpb.Watch on a server.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "core/node/request/led_streams.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/watch/watch_hub.h"
#include "core/etcd/watch/watch_stream.h"

namespace etcd::inline lockstep_internal {

class WatchService final : private rpc::StreamHandler, private WatchStreamOwner {
 public:
  explicit WatchService(ServiceContext& context)
      : context_(context), led_(context.world.clock, context.leadership, context.config.election_timeout), hub_(context) {}
  void add_to(rpc::Server& server) {
    rpc::StreamHandler& handler = *this;
    server.add_stream("/etcdserverpb.Watch/Watch", handler);
  }
  // For services of this member that are made of it.
  rpc::StreamHandler& watch() { return *this; }
  // Streams with watchers that are behind, the slowest first. Of very many some are not looked at.
  std::vector<LaggingStream> lagging(std::size_t streams_max) const;

 private:
  rpc::StreamReceiver* open(rpc::StreamCall& call) override;
  void on_over(std::uint64_t number) override { streams_.erase(number); }

  ServiceContext& context_;
  node::LedStreams led_;
  WatchHub hub_;
  std::uint64_t opened_ = 0;
  std::map<std::uint64_t, std::unique_ptr<WatchStream>> streams_;  // by number, the open ones
};

}  // namespace etcd
