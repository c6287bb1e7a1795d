// sim/etcd/model/txn_model.h: what a transaction should do and answer, in the plainest way (behaviour reference §3).
#pragma once

#include <cstdint>
#include <optional>

#include <expected>

#include "core/api/kv.pb.h"
#include "sim/etcd/model/model.h"

namespace sim::etcd::inline lockstep_internal {

void to_wire(const ModelKeyValue& kv, mvccpb::KeyValue& out);
mvccpb::KeyValue to_wire(const ModelKeyValue& kv);

// Why a write has no effect, though it stands in the log.
enum class ModelRefusal : std::uint8_t {
  revision,  // one that it names cannot be read
  lease,     // one that it names is not there
  key,       // a put keeps the value or the lease of one that is not there
  access,    // whoever wanted it may not do it
  alarm,     // one was active that forbids it
};

// The whole answer but for who gave it, or what the first part of the path that is taken is refused for.
using TxnAnswer = std::expected<etcdserverpb::TxnResponse, ModelRefusal>;

// Of a committed put: changes the model, unless it is refused.
std::optional<ModelRefusal> run_put(Model& model, const etcdserverpb::PutRequest& put);

// Of a committed transaction: changes the model.
TxnAnswer run_txn(Model& model, const etcdserverpb::TxnRequest& txn);

// Of one whose path there only reads, by a member that stood there.
TxnAnswer read_txn(const Model& model, const etcdserverpb::TxnRequest& txn, ModelPosition position);

// Whether its compares choose a path with a put or a delete on it there, whatever comes of that. Requires: 1 <= revision <= newest().
bool writes_at(const Model& model, const etcdserverpb::TxnRequest& txn, std::int64_t revision);

// The answer to a range that names no revision of its own, or a readable one.
void fill_range(const Model& model, const etcdserverpb::RangeRequest& range, std::int64_t newest, etcdserverpb::RangeResponse& out);

}  // namespace sim::etcd
