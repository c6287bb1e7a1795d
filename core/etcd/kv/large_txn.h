// core/etcd/kv/large_txn.h: a worker task that parses, validates and encodes a transaction with very many operations.
//
// Checking 100 000 puts for duplicate keys takes half a second, which is too long for the event loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/kv.pb.h"
#include "core/etcd/errors.h"
#include "core/node/state/off_loop.h"
#include "core/rpc/server.h"

namespace etcd::inline lockstep_internal {

struct CheckedTxn {
  std::optional<ErrorId> refused;
  etcdserverpb::TxnRequest request;  // set only if it is valid and read-only
  std::string command;               // for the log; empty if it is read-only
  std::uint64_t quota_cost = 0;      // quota_cost.h
};

class LargeTxnListener {
 public:
  // Delivers the result. Not called if the call has ended meanwhile.
  virtual void on_checked(rpc::UnaryCall& call, CheckedTxn& txn) = 0;

 protected:
  ~LargeTxnListener() = default;
};

class LargeTxn final : public node::WorkerTask, private rpc::CallCancelled {
 public:
  // The listener must outlive the call. `bytes` is the client's request.
  LargeTxn(rpc::UnaryCall& call, std::string_view bytes, std::uint64_t txn_ops_max, LargeTxnListener& listener)
      : call_(&call), bytes_(bytes), txn_ops_max_(txn_ops_max), listener_(listener) {
    call.on_cancel(*this);
  }

  void run() override;
  void finished() override;

 private:
  void on_cancelled() override { call_ = nullptr; }

  rpc::UnaryCall* call_;  // null: it has ended
  const std::string bytes_;
  const std::uint64_t txn_ops_max_;
  LargeTxnListener& listener_;
  CheckedTxn txn_;
};

}  // namespace etcd
