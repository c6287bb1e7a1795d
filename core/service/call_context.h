// core/service/call_context.h: the node's context, with what all calls of a service share.
#pragma once

#include "core/node/request/context.h"
#include "core/node/request/led_streams.h"
#include "core/node/request/slice_queue.h"
#include "core/service/machine.h"
#include "core/service/waiters.h"

namespace service {

struct CallContext : node::Context {
  // `parts` refers to the same machine.
  CallContext(const node::MemberParts& parts, Machine& its_machine, node::Authenticator& its_callers)
      : Context{parts, its_callers}, machine(its_machine) {}

  Machine& machine;
  node::SliceQueue slices{loop, io::kTurnShare};  // runs read handlers and trials
  Waiters waiters;
  node::LedStreams leaderless{world.clock, leadership, config.election_timeout};  // ends parked calls if there is no leader for long
};

}  // namespace service
