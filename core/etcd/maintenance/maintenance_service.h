// core/etcd/maintenance/maintenance_service.h: the etcdserverpb.Maintenance service (behaviour reference §8.2).
//
// It serves Defragment, Hash, HashKV and Downgrade. Every node serves the other methods (core/node/maintenance/admin_service.h).
#pragma once

#include "core/api/maintenance.pb.h"
#include "core/etcd/maintenance/defragment_operation.h"
#include "core/etcd/maintenance/downgrade_operation.h"
#include "core/etcd/maintenance/hash_operation.h"
#include "core/etcd/maintenance/store_hash_operation.h"
#include "core/etcd/request/operations.h"
#include "core/node/request/write_operation.h"

namespace etcd::inline lockstep_internal {

class MaintenanceService {
 public:
  MaintenanceService(ServiceContext& context, node::StoreReaderPool& reader_pool)
      : slices_(context.loop), defragment_(context), hash_(context, reader_pool), hash_kv_(context, slices_), downgrade_(context) {}
  void add_to(rpc::Server& server);

 private:
  class Defragment final : public TypedHandler<etcdserverpb::DefragmentRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::DefragmentRequest& /*request*/) override {
      operations_.take(context_, operations_).start(call);
    }
    node::For who_may_call(const etcdserverpb::DefragmentRequest& /*request*/) const override { return node::For::admins; }
    node::Pool<DefragmentOperation> operations_;
  };

  class Hash final : public TypedHandler<etcdserverpb::HashRequest> {
   public:
    Hash(ServiceContext& context, node::StoreReaderPool& reader_pool) : TypedHandler(context), reader_pool_(reader_pool) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::HashRequest& /*request*/) override {
      operations_.take(context_, reader_pool_, operations_).start(call);
    }
    node::For who_may_call(const etcdserverpb::HashRequest& /*request*/) const override { return node::For::admins; }
    node::StoreReaderPool& reader_pool_;
    node::Pool<StoreHashOperation> operations_;
  };

  class HashKv final : public TypedHandler<etcdserverpb::HashKVRequest> {
   public:
    HashKv(ServiceContext& context, node::SliceQueue& slices) : TypedHandler(context), slices_(slices) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::HashKVRequest& request) override;
    node::For who_may_call(const etcdserverpb::HashKVRequest& /*request*/) const override { return node::For::admins; }
    bool is_for_old_clusters() const override { return true; }
    node::SliceQueue& slices_;
    node::Pool<HashOperation> operations_;
  };

  class Downgrade final : public TypedHandler<etcdserverpb::DowngradeRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::DowngradeRequest& request) override {
      operations_.take(context_, writes_, operations_).start(call, request);
    }
    node::For who_may_call(const etcdserverpb::DowngradeRequest& /*request*/) const override { return node::For::admins; }
    node::Pool<node::WriteOperation> writes_;
    node::Pool<DowngradeOperation> operations_;
  };

  node::SliceQueue slices_;
  Defragment defragment_;
  Hash hash_;
  HashKv hash_kv_;
  Downgrade downgrade_;
};

}  // namespace etcd
