// core/service/methods.h: the gRPC handlers for a service's methods and for lockstep.Sessions.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string_view>

#include "core/service/read_call.h"
#include "core/service/write_call.h"

namespace service {

class Methods {
 public:
  explicit Methods(CallContext& context);
  void add_to(rpc::Server& server);

 private:
  struct Handler final : rpc::UnaryHandler {
    using Serve = std::function<void(rpc::UnaryCall& call, std::string_view request)>;
    Handler(CallContext& its_context, Serve its_serve) : context(its_context), serve(std::move(its_serve)) {}
    void handle(rpc::UnaryCall& call, std::string_view request) override;
    CallContext& context;
    const Serve serve;
  };

  void serve_method(std::size_t position, rpc::UnaryCall& call, std::string_view request);
  void open_session(rpc::UnaryCall& call, std::string_view request);
  void close_session(rpc::UnaryCall& call, std::string_view request);

  CallContext& context_;
  std::deque<Handler> handlers_;
  std::vector<std::unique_ptr<google::protobuf::Message>> requests_;  // one per method, reused
  std::uint64_t opened_count_ = 0;
  node::Pool<WriteCall> writes_;
  node::Pool<ReadCall> reads_;
};

}  // namespace service
