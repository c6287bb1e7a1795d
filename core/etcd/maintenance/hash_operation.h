// core/etcd/maintenance/hash_operation.h: Maintenance/HashKV, from a client or from another member (behaviour reference §8.2).
//   idle -> scanning (hash_run.h) -> idle: answered, or the client disconnected
//
// It hashes the local store without a read index. Two hashes are comparable only if their revisions and compact revisions are equal.
#pragma once

#include <cstdint>

#include "core/api/maintenance.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/maintenance/hash_run.h"
#include "core/node/pool.h"

namespace etcd::inline lockstep_internal {

enum class HashRequester : std::uint8_t {
  client,
  member,  // the answer is sealed (core/peer/sealed.h)
};

class HashOperation final : private rpc::CallCancelled {
 public:
  HashOperation(ServiceContext& context, node::SliceQueue& slices, node::Pool<HashOperation>& pool)
      : context_(context), pool_(pool), run_(context, slices, io::call_to<&HashOperation::on_hash>(this)) {}

  // Answers the call on a later turn, and returns to the pool.
  void start(rpc::UnaryCall& call, const etcdserverpb::HashKVRequest& request, HashRequester asked_by = HashRequester::client);

 private:
  void on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash);
  void on_cancelled() override;
  rpc::UnaryCall& finish();  // returns to the pool; the caller must end the call

  ServiceContext& context_;
  node::Pool<HashOperation>& pool_;
  HashRun run_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  HashRequester asked_by_ = HashRequester::client;
};

}  // namespace etcd
