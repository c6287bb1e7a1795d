// sim/etcd/kv/request_line.h: how what a client asks reaches a member, and the answer comes back: by gRPC, or in JSON over HTTP/1.1.
#pragma once

#include <memory>
#include <string_view>

#include "core/base/time.h"
#include "core/rpc/client.h"
#include "io/world.h"
#include "sim/etcd/client/stock_library.h"
#include "sim/etcd/kv/wire_request.h"

namespace sim::etcd {

class RequestLine {
 public:
  virtual ~RequestLine() = default;  // what is asked gets no answer then
  // Nothing more can be asked on it: it would end as UNAVAILABLE.
  virtual bool is_closed() const = 0;
  // `call` is told what an rpc::Channel would tell it. Requires: nothing else is being asked, and with habits `call` outlives the line.
  virtual void ask(const WireRequest& request, base::Instant deadline, rpc::ClientCall& call) = 0;
};

// How a line of gRPC treats its calls.
struct CallHabits {
  Library library = Library::own;
  base::Duration cancels_until{};  // until then a client like Go's cancels some calls at once.
  bool speaks_gzip = false;
};
inline constexpr std::string_view kCancelledByCaller = "the caller has cancelled it";  // the message of their status

// Both reach out at once. All references outlive the line.
std::unique_ptr<RequestLine> make_grpc_line(const io::World& world, const io::Address& address, rpc::ChannelListener& listener,
                                            const CallHabits& habits = {});
std::unique_ptr<RequestLine> make_json_line(const io::World& world, const io::Address& address, rpc::ChannelListener& listener);

}  // namespace sim::etcd
