// sim/etcd/scenario/running_servers.h: tracks the servers that are currently running, so that oracles can inspect their internal state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/node/server/server.h"
#include "sim/etcd/kv/removals.h"

namespace sim::etcd::inline lockstep_internal {

class RunningServers final : public Removals {
 public:
  // `server` must stay alive until end().
  void begin(std::uint32_t machine, const node::Server& server) { machines_[machine] = {&server, ++lives_}; }
  void end(std::uint32_t machine) { machines_.erase(machine); }

  std::optional<State> removal_on(std::uint32_t machine) const override;

 private:
  struct Running {
    const node::Server* server = nullptr;
    std::uint64_t life = 0;
  };
  std::map<std::uint32_t, Running> machines_;
  std::uint64_t lives_ = 0;
};

}  // namespace sim::etcd
