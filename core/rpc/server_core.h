// core/rpc/server_core.h: what the connections of one server share.
#pragma once

#include <cstddef>
#include <string>

#include "core/rpc/call.h"
#include "core/rpc/compression.h"
#include "core/rpc/h2.h"
#include "core/rpc/http_router.h"
#include "core/rpc/routes.h"
#include "core/rpc/server.h"
#include "core/rpc/unread.h"
#include "io/deferred_free.h"
#include "io/memory_ledger.h"

namespace rpc::inline lockstep_internal {

class Connection;

// Lists of connections that have something to do; kept by the server.
class Attention {
 public:
  virtual void flush_at_end_of_turn(Connection& connection) = 0;
  virtual void call_next_turn(Connection& connection) = 0;

 protected:
  ~Attention() = default;
};

struct ServerCore {
  const io::World world;
  const ServerOptions options;
  Attention& attention;
  Routes routes;
  HttpRouter pages;
  CallPool calls;
  CallbacksPtr callbacks;
  OptionPtr option;
  std::string input;    // of one read
  std::string scratch;  // of one flush
  Compression compression{world.loop, world.random.replay_hook(), options.compression};
  io::DeferredFree deferred_free{world.loop};
  io::MemoryLedger own_memory{world.loop};  // for who was given none
  io::MemoryLedger& memory = options.memory != nullptr ? *options.memory : own_memory;
  io::MemoryLedger own_http_memory{world.loop};
  io::MemoryLedger& http_memory = options.http_memory != nullptr ? *options.http_memory : own_http_memory;
  UnreadOutputs untaken{world.clock, options.take_timeout, options.overdue_per_turn};
};

}  // namespace rpc
