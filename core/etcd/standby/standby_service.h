// core/etcd/standby/standby_service.h: the service lockstep.standby.Standby, which `lockstep promote` calls.
#pragma once

#include "core/etcd/command.h"
#include "core/etcd/request/operations.h"
#include "core/node/request/write_operation.h"

namespace etcd::inline lockstep_internal {

inline constexpr std::string_view kStandbyControlPath = "/lockstep.standby.Standby/Control";

class StandbyService final : private TypedHandler<standby::ControlRequest> {
 public:
  explicit StandbyService(ServiceContext& context) : TypedHandler(context) {}
  void add_to(rpc::Server& server) { server.add_unary(kStandbyControlPath, *this); }

 private:
  void serve(rpc::UnaryCall& call, standby::ControlRequest& request) override {
    request.DiscardUnknownFields();
    writes_.take(context_, writes_).start(call, encode_command(CommandKind::standby_control, request));
  }

  node::Pool<node::WriteOperation> writes_;
};

}  // namespace etcd
