// Metrics that etcd does not have.
#include <algorithm>
#include <chrono>
#include <string>

#include "core/node/level.h"
#include "core/node/metrics/families.h"
#include "core/node/request/quota.h"
#include "core/node/request/upgrade_status.h"
#include "io/measure_list.h"
#include "io/memory_ledger.h"

namespace node::inline lockstep_internal {

void add_repair_families(MetricsText& text, const Repairs& repairs, bool is_in_progress) {
  const std::vector<RepairRecord>& records = repairs.records();
  for (int number = 0; number < kRepairCauseCount; ++number) {
    const auto cause = static_cast<RepairCause>(number);
    text.counter("lockstep_repairs_total", "Self-repairs that this data directory has begun, by cause.",
                 std::count_if(records.begin(), records.end(), [cause](const RepairRecord& one) { return one.cause == cause; }),
                 {{"cause", std::string(to_text(cause))}});
  }
  text.gauge("lockstep_repair_last_timestamp_seconds", "When the last self-repair began, in Unix time; 0 if there was none.",
             records.empty() ? 0 : records.back().seconds);
  text.gauge("lockstep_repair_in_progress", "1 while this member repairs itself and serves no clients.", is_in_progress ? 1 : 0);
}

void add_own_families(MetricsText& text, const Context& context, const rpc::Server& server) {
  if (context.repairs != nullptr && context.config.self_repair != RepairMode::off) add_repair_families(text, *context.repairs, false);
  if (context.config.process != nullptr) {
    const Release release = context.config.process->release();
    text.gauge("lockstep_build_info", "Always 1. The labels name the release of Lockstep that this member runs.", 1,
               {{"commit", release.commit}, {"version", release.version}});
  }
  const io::Measures& measures = context.world.observer.measures();
  text.times("lockstep_turn_duration_seconds", "Duration of one turn of the event loop. A long turn delays all requests.",
             measures.of(io::Timed::turn));
  const replica::Status replica = context.replica.status();
  text.gauge("lockstep_log_unsynced_entries", "Raft log entries that are not yet synced to this member's WAL.",
             std::max(replica.last, replica.durable).since(replica.durable));
  text.gauge("lockstep_store_unwritten_bytes", "Bytes of applied changes that are not yet written to the store.",
             context.machine.backend().unmaterialised_bytes());
  text.gauge("lockstep_feature_level", "The cluster's feature level, which every member supports.",
             static_cast<std::uint64_t>(context.machine.members().level()));
  if (context.is_in_old_cluster()) {
    text.gauge("lockstep_feature_level_needed", "The feature level that the cluster must reach before this member serves clients.",
               static_cast<std::uint64_t>(context.config.lowest_served_level));
  }
  if (context.config.finalizes_manually) {
    text.gauge("lockstep_upgrade_unfinalized", "1 while this member keeps the cluster from rising to its build.",
               upgrade_status(context).awaits_operator() ? 1 : 0);
  }
  text.gauge("lockstep_key_memory_bytes", "Estimated memory of the index of keys.", context.machine.key_memory_bytes());
  if (context.quota != nullptr && context.quota->key_memory_max() < INT64_MAX) {
    text.gauge("lockstep_key_memory_max_bytes", "Memory of the index of keys at which this member raises NOSPACE.",
               context.quota->key_memory_max());
  }
  text.gauge("lockstep_client_connections", "Open client connections.", server.connection_count());
  const io::MemoryLedger& memory = server.memory();
  const io::MemoryLedger& http_memory = server.http_memory();
  for (std::size_t use = 0; use < io::kMemoryUseCount; ++use) {
    const auto purpose = static_cast<io::MemoryUse>(use);
    text.gauge("lockstep_client_memory_bytes", "Memory that this member holds for clients, by purpose.",
               memory.held(purpose) + http_memory.held(purpose), {{"purpose", std::string(io::to_text(purpose))}});
  }
  // Without --memory-limit this metric is omitted.
  if (context.config.memory_limit_bytes > 0) {
    // The gRPC limit is the total limit minus what HTTP holds.
    text.gauge("lockstep_client_memory_max_bytes", "Limit on the memory held for clients. Above it, requests have to wait.",
               memory.bound() + std::min(http_memory.held(), http_memory.bound()));
  }
  text.counter("lockstep_client_memory_waits_total", "Times that a client was delayed or rejected because of the memory limit.",
               memory.given_way_count() + http_memory.given_way_count());
}

}  // namespace node
