// core/etcd/state/apply_alarm.h: decides which commands an active alarm rejects (behaviour reference §8.1).
#pragma once

#include <string>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/kv_changes.h"
#include "core/node/state/alarms.h"

namespace etcd::inline lockstep_internal {

// CORRUPT rejects every change to keys or leases. NOSPACE rejects those that add data.
Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::PutRequest& request);
Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::DeleteRangeRequest& request);
Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::TxnRequest& request);
Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::CompactionRequest& request);
Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::LeaseGrantRequest& request);
Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::LeaseRevokeRequest& request);
// A checkpoint is the leader's bookkeeping, not a client request.
inline Refusal refused_by(const node::Alarms& /*alarms*/, const etcdserverpb::LeaseCheckpointRequest& /*request*/) { return {}; }

}  // namespace etcd
