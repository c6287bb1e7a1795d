// core/etcd/maintenance/downgrade_operation.h: Maintenance/Downgrade (behaviour reference §8.5).
//   idle -> waiting for a read index -> idle: answered, refused, proposed, or the client disconnected
#pragma once

#include "core/api/maintenance.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/operations.h"
#include "core/node/pool.h"
#include "core/node/request/write_operation.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

class DowngradeOperation final : private LinearizableRead {
 public:
  DowngradeOperation(ServiceContext& context, node::Pool<node::WriteOperation>& writes, node::Pool<DowngradeOperation>& pool)
      : LinearizableRead(context), writes_(writes), pool_(pool) {}

  // Answers the call, now or later, and returns to the pool.
  void start(rpc::UnaryCall& call, const etcdserverpb::DowngradeRequest& request);

 private:
  void answer(rpc::UnaryCall& call) override;
  void abandoned() override { pool_.give_back(*this); }
  void refuse(rpc::UnaryCall& call, ErrorId why);
  void respond(rpc::UnaryCall& call);

  node::Pool<node::WriteOperation>& writes_;
  node::Pool<DowngradeOperation>& pool_;
  etcdserverpb::DowngradeRequest::DowngradeAction action_ = etcdserverpb::DowngradeRequest::VALIDATE;
  node::Version target_;
};

// Parses `3.6` or `3.6.1`, with an optional build suffix, and ignores everything after the minor version. Returns nullopt for other text.
std::optional<node::Version> parse_downgrade_target(std::string_view text);

}  // namespace etcd
