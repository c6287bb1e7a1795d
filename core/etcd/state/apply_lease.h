// core/etcd/state/apply_lease.h: applies the commands of the Lease service (behaviour reference §5.2).
//
// Each command is one atomic entry of the store, as described in apply_kv.h.
#pragma once

#include <memory>
#include <string>

#include "core/api/lease.pb.h"
#include "core/base/result.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/leases.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

base::Result<Refusal> apply(mvcc::Store& store, Leases& leases, const etcdserverpb::LeaseGrantRequest& request, Header header,
                            std::string* answer);
base::Result<Refusal> apply(mvcc::Store& store, Leases& leases, const etcdserverpb::LeaseCheckpointRequest& request, Header header,
                            std::string* answer);
// Deletes the lease's keys in byte order, all in one revision.
std::unique_ptr<KeyEntry> make_entry(mvcc::Store& store, Leases& leases, etcdserverpb::LeaseRevokeRequest& request, const Header& header,
                                     bool is_answered);

}  // namespace etcd
