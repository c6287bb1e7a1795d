// sim/etcd/model/validation_model.h: a reference model of the requests that a member must reject in any state (docs/etcd/kv.md).
//
// It spells out the error messages and finds collisions pair by pair. It shares no code with the server's validation.
#pragma once

#include <optional>

#include "core/api/kv.pb.h"
#include "core/rpc/status.h"

namespace sim::etcd::inline lockstep_internal {

// The error for an invalid request; nullopt if the request is valid.
using Invalid = std::optional<rpc::Status>;

inline constexpr int kTxnOperationsMax = 128;  // --max-txn-ops, which no run changes

Invalid invalid_in(const etcdserverpb::RangeRequest& range);
Invalid invalid_in(const etcdserverpb::PutRequest& put);
Invalid invalid_in(const etcdserverpb::DeleteRangeRequest& erase);
Invalid invalid_in(const etcdserverpb::TxnRequest& txn);
Invalid invalid_in_stream(const etcdserverpb::RangeRequest& range);

bool has_revision_filter(const etcdserverpb::RangeRequest& range);

}  // namespace sim::etcd
