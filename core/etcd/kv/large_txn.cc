#include "core/etcd/kv/large_txn.h"

#include <utility>

#include "core/etcd/command.h"
#include "core/etcd/kv/txn_validation.h"
#include "core/etcd/request/quota_cost.h"
#include "core/etcd/state/txn.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

void LargeTxn::run() {
  // A parsed request is up to 50 times larger than its bytes, so keep it local: the task is freed only after all queued tasks have run.
  etcdserverpb::TxnRequest request;
  if (!node::parse(request, bytes_)) {
    txn_.refused = ErrorId::unmarshal_failed;
    return;
  }
  txn_.refused = validate(request, txn_ops_max_);
  if (txn_.refused) return;
  request.DiscardUnknownFields();
  if (is_read_only(request)) return txn_.request.CopyFrom(request);
  txn_.command = encode_command(CommandKind::txn, request);
  txn_.quota_cost = quota_cost(request);
}

void LargeTxn::finished() {
  if (call_ != nullptr) listener_.on_checked(*std::exchange(call_, nullptr), txn_);
}

}  // namespace etcd
