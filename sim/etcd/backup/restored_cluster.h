// sim/etcd/backup/restored_cluster.h: restores a backup to a cluster of one to three members, in a separate simulated world.
//
// The members are restored and all lose power. They then start, elect a leader, serve and shut down. Each store must match the backup.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd {

// `bytes` is the backup without its trailing checksum, and must match the log up to `applied`. Returns what is wrong, or an empty string.
std::string difference_when_restored(std::string bytes, const KvOracle& answers, base::LogIndex applied, std::uint64_t seed);

}  // namespace sim::etcd
