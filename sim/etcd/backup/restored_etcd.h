// sim/etcd/backup/restored_etcd.h: restores an etcd backup to a small cluster (sim/node/backup/restored_cluster.h).
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"
#include "sim/etcd/kv/kv_oracle.h"

namespace sim::etcd::inline lockstep_internal {

// `bytes` is the backup without its trailing checksum, and must match the log up to `applied`. Returns what is wrong, or an empty string.
std::string difference_when_restored(std::string bytes, const KvOracle& answers, base::LogIndex applied, std::uint64_t seed);

// Restores the backup, and checks that cluster with sim::restore_again(). Returns what is wrong, or an empty string.
std::string fault_in_second_restore(const std::string& bytes, const KvOracle& answers, base::LogIndex applied, Findings& findings);

}  // namespace sim::etcd
