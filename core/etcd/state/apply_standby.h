// core/etcd/state/apply_standby.h: applies the commands of a standby cluster (docs/formats/standby.md).
#pragma once

#include <cstdint>

#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/open_store.h"

namespace etcd::inline lockstep_internal {

// A step is applied in one turn, so it has at most this many rows and leases together.
inline constexpr int kStepItemsMax = 256;
inline constexpr std::int64_t kBumpMax = std::int64_t{1} << 56U;

// Whether a cluster with this state may become a standby.
bool is_unused(const mvcc::Store& store, const Leases& leases, const Users& users);

// Returns false, without an effect, if the step belongs to an earlier session or does not fit the state. A step with users leaves `run` open.
bool apply_step(OpenStore& store, standby::Step& step, base::LogIndex index, EntryRun& run);
void apply_control(Standby& standby, const standby::ControlRequest& request);

}  // namespace etcd
