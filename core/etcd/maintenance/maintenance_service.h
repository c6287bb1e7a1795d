// core/etcd/maintenance/maintenance_service.h: the etcdserverpb.Maintenance service (behaviour reference §8.2).
//
// It serves Alarm, Status, Defragment, Hash, HashKV, Snapshot, MoveLeader and Downgrade.
#pragma once

#include "core/api/maintenance.pb.h"
#include "core/etcd/maintenance/alarm_list.h"
#include "core/etcd/maintenance/defragment_operation.h"
#include "core/etcd/maintenance/downgrade_operation.h"
#include "core/etcd/maintenance/hash_operation.h"
#include "core/etcd/maintenance/move_leader_operation.h"
#include "core/etcd/maintenance/snapshot_operation.h"
#include "core/etcd/maintenance/store_hash_operation.h"
#include "core/etcd/request/typed_handler.h"
#include "core/etcd/request/write_operation.h"

namespace etcd {

class MaintenanceService {
 public:
  // `memory` tracks the memory held for clients.
  MaintenanceService(ServiceContext& context, io::MemoryLedger& memory)
      : slices_(context.loop),
        reader_pool_{memory},
        alarm_(context),
        status_(context),
        defragment_(context),
        hash_(context, reader_pool_),
        hash_kv_(context, slices_),
        snapshot_(context, reader_pool_, slices_),
        move_leader_(context),
        downgrade_(context) {}
  void add_to(rpc::Server& server);

 private:
  class Alarm final : public TypedHandler<etcdserverpb::AlarmRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::AlarmRequest& request) override;
    For who_may_call(const etcdserverpb::AlarmRequest& request) const override {
      return request.action() == etcdserverpb::AlarmRequest::GET ? For::users : For::admins;
    }
    Pool<AlarmList> lists_;
    Pool<WriteOperation> writes_;
  };

  class Status final : public TypedHandler<etcdserverpb::StatusRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::StatusRequest& request) override;
    For who_may_call(const etcdserverpb::StatusRequest& /*request*/) const override { return For::users; }
    bool is_for_learners(const etcdserverpb::StatusRequest& /*request*/) const override { return true; }
  };

  class Defragment final : public TypedHandler<etcdserverpb::DefragmentRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::DefragmentRequest& /*request*/) override {
      operations_.take(context_, operations_).start(call);
    }
    For who_may_call(const etcdserverpb::DefragmentRequest& /*request*/) const override { return For::admins; }
    Pool<DefragmentOperation> operations_;
  };

  class Hash final : public TypedHandler<etcdserverpb::HashRequest> {
   public:
    Hash(ServiceContext& context, StoreReaderPool& reader_pool) : TypedHandler(context), reader_pool_(reader_pool) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::HashRequest& /*request*/) override {
      operations_.take(context_, reader_pool_, operations_).start(call);
    }
    For who_may_call(const etcdserverpb::HashRequest& /*request*/) const override { return For::admins; }
    StoreReaderPool& reader_pool_;
    Pool<StoreHashOperation> operations_;
  };

  class HashKv final : public TypedHandler<etcdserverpb::HashKVRequest> {
   public:
    HashKv(ServiceContext& context, SliceQueue& slices) : TypedHandler(context), slices_(slices) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::HashKVRequest& request) override;
    For who_may_call(const etcdserverpb::HashKVRequest& /*request*/) const override { return For::admins; }
    SliceQueue& slices_;
    Pool<HashOperation> operations_;
  };

  class MoveLeader final : public TypedHandler<etcdserverpb::MoveLeaderRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::MoveLeaderRequest& request) override;
    For who_may_call(const etcdserverpb::MoveLeaderRequest& /*request*/) const override { return For::admins; }
    Pool<MoveLeaderOperation> operations_;
  };

  class Downgrade final : public TypedHandler<etcdserverpb::DowngradeRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::DowngradeRequest& request) override {
      operations_.take(context_, writes_, operations_).start(call, request);
    }
    For who_may_call(const etcdserverpb::DowngradeRequest& /*request*/) const override { return For::admins; }
    Pool<WriteOperation> writes_;
    Pool<DowngradeOperation> operations_;
  };

  SliceQueue slices_;
  StoreReaderPool reader_pool_;
  Alarm alarm_;
  Status status_;
  Defragment defragment_;
  Hash hash_;
  HashKv hash_kv_;
  SnapshotHandler snapshot_;
  MoveLeader move_leader_;
  Downgrade downgrade_;
};

}  // namespace etcd
