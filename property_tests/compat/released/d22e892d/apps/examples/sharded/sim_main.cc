// shard_sim: one shard's cluster in the simulator, with operators who assign it different shards and clients that have a wrong map.
#include <cstdint>

#include <lockstep/simulation.h>

#include "apps/examples/sharded/counters.h"

namespace sharded {

struct CountersSimulation : lockstep::Simulation<Counters> {
  CountersSimulation() {
    action("assign", 1, [](lockstep::TestClient& client) {
      Shard shard;
      shard.set_number(client.between(0U, 2U));
      shard.set_count(client.between(0U, 3U));
      static_cast<void>(client.call<Shard>("Assign", shard));
    });
    action("count", 5, [](lockstep::TestClient& client) {
      Tenant tenant;
      tenant.set_id(client.between<std::uint64_t>(0, 5));
      static_cast<void>(client.call<Counter>(client.chance(70) ? "Increment" : "Get", tenant));
    });
    always("the cluster stores only its own tenants", [](const Counters& counters) {
      const Shard shard = counters.shard_.get();
      for (const auto& [id, value] : counters.values_) {
        if (shard.count() == 0 || id % shard.count() != shard.number()) return false;
      }
      return true;
    });
    sometimes("the cluster has two tenants", [](const Counters& counters) { return counters.values_.size() >= 2; });
  }
};

}  // namespace sharded

int main(int argc, char** argv) { return sharded::CountersSimulation().run(argc, argv); }
