// core/node/server/options.h: derives the options of each lower-level library from a member's configuration.
#pragma once

#include "core/node/config.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/wal.h"

namespace node::inline lockstep_internal {

// The options of the client-facing server.
rpc::ServerOptions client_options(const Config& config, const Tuning& tuning, io::MemoryLedger& memory, io::MemoryLedger& http_memory,
                                  rpc::HttpAccess& access, rpc::CallObserver* watch);
sqlite::BackendOptions store_options(const Tuning& tuning);
peer::Options peer_options(const Tuning& tuning, peer::LineageGuard& lineage);
wal::Options log_options(const Tuning& tuning);
// Leaves out the identity and the initial configuration, which only a member without a WAL needs.
replica::Options replica_options(const Config& config, const Tuning& tuning);

}  // namespace node
