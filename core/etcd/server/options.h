// core/etcd/server/options.h: what a member's configuration means to each of the libraries below it.
#pragma once

#include "core/etcd/config.h"
#include "core/etcd/state/compactor.h"
#include "core/replica/replica.h"
#include "core/rpc/server.h"
#include "storage/sqlite/backend.h"
#include "storage/wal/wal.h"

namespace etcd {

// Of the client port.
rpc::ServerOptions client_options(const ServerConfig& config, io::MemoryLedger& memory, io::MemoryLedger& http_memory,
                                  rpc::HttpAccess& access, rpc::CallObserver* watch);
sqlite::BackendOptions store_options(const Tuning& tuning);
wal::Options log_options(const Tuning& tuning);
CompactionPace compaction_pace(const ServerConfig& config);
// Without the identity and the group that a member without a log begins with.
replica::Options replica_options(const ServerConfig& config);

}  // namespace etcd
