// core/etcd/kv/kv_service.h: the service etcdserverpb.KV.
#pragma once

#include "core/api/kv.pb.h"
#include "core/etcd/kv/compact_operation.h"
#include "core/etcd/kv/large_txn.h"
#include "core/etcd/kv/range_operation.h"
#include "core/etcd/kv/range_stream.h"
#include "core/etcd/kv/txn_operation.h"
#include "core/etcd/request/operations.h"
#include "core/node/request/write_operation.h"

namespace etcd::inline lockstep_internal {

class KvService {
 public:
  explicit KvService(ServiceContext& context);
  void add_to(rpc::Server& server);

  // For services of this member that are made of these.
  rpc::UnaryHandler& range() { return range_; }
  rpc::UnaryHandler& delete_range() { return delete_range_; }
  rpc::UnaryHandler& txn() { return txn_; }

 private:
  class Range final : public TypedHandler<etcdserverpb::RangeRequest> {
   public:
    Range(ServiceContext& context, node::SliceQueue& slices) : TypedHandler(context), reader_(context, slices) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request) override;
    bool is_for_learners(const etcdserverpb::RangeRequest& request) const override { return request.serializable(); }
    RangeReader reader_;
    node::Pool<RangeOperation> operations_;
  };

  class Put final : public TypedHandler<etcdserverpb::PutRequest> {
   public:
    Put(ServiceContext& context, node::Pool<node::WriteOperation>& operations) : TypedHandler(context), operations_(operations) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::PutRequest& request) override;
    node::Pool<node::WriteOperation>& operations_;
  };

  class DeleteRange final : public TypedHandler<etcdserverpb::DeleteRangeRequest> {
   public:
    DeleteRange(ServiceContext& context, node::Pool<node::WriteOperation>& operations) : TypedHandler(context), operations_(operations) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::DeleteRangeRequest& request) override;
    node::Pool<node::WriteOperation>& operations_;
  };

  class Txn final : public TypedHandler<etcdserverpb::TxnRequest>, private LargeTxnListener {
   public:
    Txn(ServiceContext& context, node::SliceQueue& slices, node::Pool<node::WriteOperation>& writes)
        : TypedHandler(context), reader_(context, slices), writes_(writes) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request) override;
    bool take_large(rpc::UnaryCall& call, std::string_view bytes) override;
    void on_checked(rpc::UnaryCall& call, CheckedTxn& txn) override;
    void read(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request);
    TxnReader reader_;
    node::Pool<node::WriteOperation>& writes_;
    node::Pool<TxnOperation> reads_;
  };

  class Compact final : public TypedHandler<etcdserverpb::CompactionRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::CompactionRequest& request) override;
    node::For who_may_call(const etcdserverpb::CompactionRequest& /*request*/) const override { return node::For::admins; }
    node::Pool<CompactOperation> operations_;
  };

  node::Pool<node::WriteOperation> writes_;
  node::SliceQueue slices_;
  Range range_;
  RangeStreamHandler range_stream_;
  Put put_;
  DeleteRange delete_range_;
  Txn txn_;
  Compact compact_;
};

}  // namespace etcd
