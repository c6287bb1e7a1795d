// core/etcd/gateway/gateway_context.h: the state that all calls of the JSON gateway share.
#pragma once

#include "core/base/mark.h"
#include "core/etcd/gateway/json_input.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/request/slice_queue.h"
#include "core/rpc/server.h"

namespace etcd {

struct GatewayContext {
  ServiceContext& service;
  const rpc::ServerOptions& options;
  SliceQueue slices{service.loop};  // for conversions on the loop, in both directions
  LargeJsonQueue large_inputs{service.machine.off_loop()};

  // Notes the refusal, and returns its status.
  rpc::Status refuse_for_memory(io::MemoryLedger& memory) const {
    memory.note_given_way();
    service.world.observer.reached(base::Mark::call_refused_for_memory);
    return {rpc::StatusCode::resource_exhausted, options.no_memory_text};
  }
};

}  // namespace etcd
