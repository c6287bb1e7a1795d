#include "core/etcd/maintenance/hash_operation.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/proto_wire.h"
#include "core/etcd/answer.h"
#include "core/etcd/peer_paths.h"
#include "core/peer/sealed.h"

namespace etcd::inline lockstep_internal {

namespace {
// Field numbers of etcdserverpb.HashKVResponse.
constexpr std::uint32_t kHash = 2;
constexpr std::uint32_t kCompactRevision = 3;
constexpr std::uint32_t kHashRevision = 4;
}  // namespace

void HashOperation::start(rpc::UnaryCall& call, const etcdserverpb::HashKVRequest& request, HashRequester asked_by) {
  ASSERT(call_ == nullptr);
  call_ = &call;
  asked_by_ = asked_by;
  call.on_cancel(*this);
  request.revision() == 0 && call.metadata(kQuickHashMetadata) ? run_.start_quick() : run_.start(request.revision());
}

void HashOperation::on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash) {
  if (!hash) return finish().fail(to_status(hash.error()));
  std::string response;
  append_header(response, context_.machine.header());
  base::wire::append_int64(response, kHash, hash->hash);
  base::wire::append_int64(response, kCompactRevision, compact_revision_of(*hash));
  base::wire::append_int64(response, kHashRevision, hash->revision);
  const bool is_sealed = asked_by_ == HashRequester::member;
  finish().respond(is_sealed ? peer::seal(response, kPeerHashPath) : response);
}

void HashOperation::on_cancelled() {
  run_.stop();
  finish();
}

rpc::UnaryCall& HashOperation::finish() {
  ASSERT(call_ != nullptr);
  pool_.give_back(*this);
  return *std::exchange(call_, nullptr);
}

}  // namespace etcd
