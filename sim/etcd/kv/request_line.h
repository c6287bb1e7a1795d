// sim/etcd/kv/request_line.h: a simulated client's connection to a member, over gRPC or as JSON over HTTP/1.1.
#pragma once

#include <memory>
#include <string_view>

#include "core/base/time.h"
#include "core/rpc/client.h"
#include "io/world.h"
#include "sim/etcd/kv/wire_request.h"
#include "sim/node/client/stock_library.h"

namespace sim::etcd::inline lockstep_internal {

class RequestLine {
 public:
  virtual ~RequestLine() = default;  // a pending request gets no response
  // Whether the connection is closed. A further request would fail with UNAVAILABLE.
  virtual bool is_closed() const = 0;
  // `call` receives the same callbacks as from an rpc::Channel. Requires: no other request is in flight. With CallHabits, `call` must
  // outlive the line.
  virtual void ask(const WireRequest& request, base::Instant deadline, rpc::ClientCall& call) = 0;
};

// How a gRPC line treats its calls.
struct CallHabits {
  Library library = Library::own;
  base::Duration cancels_until{};  // until this time, a client like Go's cancels some calls right after sending them
  bool speaks_gzip = false;
};
inline constexpr std::string_view kCancelledByCaller = "the caller has cancelled it";  // the status message of those calls

// Both functions connect immediately. All references must outlive the line.
std::unique_ptr<RequestLine> make_grpc_line(const io::World& world, const io::Address& address, rpc::ChannelListener& listener,
                                            const CallHabits& habits = {});
std::unique_ptr<RequestLine> make_json_line(const io::World& world, const io::Address& address, rpc::ChannelListener& listener);

}  // namespace sim::etcd
