// core/node/gateway/gateway_context.h: the state that all calls of the JSON gateway share.
#pragma once

#include <string>

#include "core/base/mark.h"
#include "core/node/gateway/json_input.h"
#include "core/node/gateway/json_types.h"
#include "core/node/request/context.h"
#include "core/node/request/slice_queue.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

struct GatewayStyle {
  // Protobuf's own JSON mapping instead of etcd's (json.h), and metadata in headers of the same name.
  bool is_standard = false;
  // The services see the name in the client's certificate.
  bool passes_certificates = false;

  // Returns an error of the gateway itself. By its prefix, a service's client knows that it is not the error of a handler.
  rpc::Status own_error(rpc::StatusCode code, const std::string& text) const { return {code, is_standard ? "lockstep: " + text : text}; }
};

struct GatewayContext {
  Context& service;
  const rpc::ServerOptions& options;
  const GatewayStyle style;
  SliceQueue slices{service.loop};  // for conversions on the loop, in both directions
  LargeJsonQueue large_inputs{service.machine.off_loop()};
  JsonTypes types{style.is_standard ? JsonStyle::standard : JsonStyle::etcd};

  // Notes the refusal, and returns its status.
  rpc::Status refuse_for_memory(io::MemoryLedger& memory) const {
    memory.note_given_way();
    service.world.observer.reached(base::Mark::call_refused_for_memory);
    return {rpc::StatusCode::resource_exhausted, options.no_memory_text};
  }
};

}  // namespace node
