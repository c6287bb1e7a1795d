// What etcd has no word for.
#include <algorithm>
#include <chrono>
#include <string>

#include "core/etcd/level.h"
#include "core/etcd/metrics/families.h"
#include "io/memory_ledger.h"
#include "storage/mvcc/revision.h"

namespace etcd {

void add_own_families(MetricsText& text, const ServiceContext& context, const rpc::Server& server) {
  const io::Measures& measures = context.world.observer.measures();
  text.times("lockstep_turn_duration_seconds", "How long a turn of the loop takes: everybody waits for the longest ones.",
             measures.of(io::Timed::turn));
  const replica::Status replica = context.replica.status();
  text.gauge("lockstep_log_unsynced_entries", "Entries of the log that wait for this member's disk.",
             std::max(replica.last, replica.durable).since(replica.durable));
  text.gauge("lockstep_store_unwritten_bytes", "What was applied, and waits to be written to the store.",
             context.machine.backend().unmaterialised_bytes());
  text.gauge("lockstep_store_cleared_revision",
             "What compactions up to it made superfluous has left the store's files; 0: that is not known.",
             mvcc::to_signed(context.machine.cleared().value_or(mvcc::Revision())));
  text.gauge("lockstep_feature_level", "What all members understand.", static_cast<std::uint64_t>(context.machine.members().level()));
  text.gauge("lockstep_client_connections", "Connections to the ports of clients.", server.connection_count());
  const io::MemoryLedger& memory = server.memory();
  const io::MemoryLedger& http_memory = server.http_memory();
  for (std::size_t use = 0; use < io::kMemoryUseCount; ++use) {
    const auto purpose = static_cast<io::MemoryUse>(use);
    text.gauge("lockstep_client_memory_bytes", "Memory that clients make this member hold.",
               memory.held(purpose) + http_memory.held(purpose), {{"purpose", std::string(io::to_text(purpose))}});
  }
  // Without --memory-limit there is no bound.
  if (context.config.memory_limit_bytes > 0) {
    // The bound for gRPC is the whole, less what HTTP holds.
    text.gauge("lockstep_client_memory_max_bytes", "The most that it may be, before clients have to wait.",
               memory.bound() + std::min(http_memory.held(), http_memory.bound()));
  }
  text.counter("lockstep_client_memory_waits_total", "How often a client had to wait, or was refused, for that.",
               memory.given_way_count() + http_memory.given_way_count());
}

}  // namespace etcd
