// core/etcd/server/options.h: derives the options of each lower-level library from a member's configuration.
#pragma once

#include "core/etcd/config.h"
#include "core/etcd/state/compactor.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/wal.h"

namespace etcd {

// The options of the client-facing server.
rpc::ServerOptions client_options(const ServerConfig& config, io::MemoryLedger& memory, io::MemoryLedger& http_memory,
                                  rpc::HttpAccess& access, rpc::CallObserver* watch);
sqlite::BackendOptions store_options(const Tuning& tuning);
wal::Options log_options(const Tuning& tuning);
CompactionPace compaction_pace(const ServerConfig& config);
// Leaves out the identity and the initial configuration, which only a member without a WAL needs.
replica::Options replica_options(const ServerConfig& config);

}  // namespace etcd
