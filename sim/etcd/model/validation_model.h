// sim/etcd/model/validation_model.h: which requests a member has to refuse whatever its state is, and in which words (docs/etcd/kv.md).
//
// The words are spelt out here, and collisions are found pair by pair. Nothing is shared with the server's validation.
#pragma once

#include <optional>

#include "core/api/kv.pb.h"
#include "core/rpc/status.h"

namespace sim::etcd {

// Nothing: the request is in order.
using Invalid = std::optional<rpc::Status>;

inline constexpr int kTxnOperationsMax = 128;  // --max-txn-ops, which no run changes

Invalid invalid_in(const etcdserverpb::RangeRequest& range);
Invalid invalid_in(const etcdserverpb::PutRequest& put);
Invalid invalid_in(const etcdserverpb::DeleteRangeRequest& erase);
Invalid invalid_in(const etcdserverpb::TxnRequest& txn);
Invalid invalid_in_stream(const etcdserverpb::RangeRequest& range);

bool has_revision_filter(const etcdserverpb::RangeRequest& range);

}  // namespace sim::etcd
