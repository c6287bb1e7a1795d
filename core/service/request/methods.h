// core/service/request/methods.h: the gRPC handlers for a service's methods and for lockstep.Sessions.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/service/request/cursor_stream.h"
#include "core/service/request/live_query.h"
#include "core/service/request/read_call.h"
#include "core/service/request/write_call.h"

namespace service::inline lockstep_internal {

class Methods {
 public:
  // Returns the function that the member's own program has given this ID, or an empty one.
  using FindFunction = std::function<lockstep::detail::LongFunction(std::uint64_t id)>;

  explicit Methods(CallContext& context);
  void add_to(rpc::Server& server);
  void add_functions_to(rpc::Server& server, FindFunction find);

 private:
  // Both check the gates and authenticate the client first.
  struct Handler final : rpc::UnaryHandler {
    using Serve = std::function<void(rpc::UnaryCall& call, std::string caller, std::string_view request)>;
    Handler(CallContext& its_context, bool its_is_for_learners, Serve its_serve)
        : context(its_context), is_for_learners(its_is_for_learners), serve(std::move(its_serve)) {}
    void handle(rpc::UnaryCall& call, std::string_view request) override;
    CallContext& context;
    const bool is_for_learners;  // if the call asks for a stale read
    const Serve serve;
  };
  struct StreamHandler final : rpc::StreamHandler {
    StreamHandler(Methods& its_methods, std::size_t its_method) : methods(its_methods), method(its_method) {}
    rpc::StreamReceiver* open(rpc::StreamCall& call) override { return methods.open_stream(method, call); }
    Methods& methods;
    const std::size_t method;
  };

  struct FunctionHandler final : rpc::UnaryHandler {
    FunctionHandler(Methods& its_methods, FindFunction its_find) : methods(its_methods), find(std::move(its_find)) {}
    void handle(rpc::UnaryCall& call, std::string_view request) override;
    Methods& methods;
    const FindFunction find;
  };

  // A call that needs a version which this member's state does not have yet. The member may only lag, so it catches up before it refuses the call.
  class EarlyCall final : private node::ReadIndexWait, private rpc::CallCancelled {
   public:
    explicit EarlyCall(Methods& methods) : ReadIndexWait(methods.context_), methods_(methods) {}
    void start(std::size_t position, rpc::UnaryCall& call, std::string caller, std::string_view request);

   private:
    void on_read_allowed() override;
    void on_read_refused(node::ErrorId why) override { finish().fail(status_of(why)); }
    void on_cancelled() override { finish(); }
    rpc::UnaryCall& finish();  // returns to the pool

    Methods& methods_;
    rpc::UnaryCall* call_ = nullptr;  // null: idle
    std::size_t position_ = 0;
    std::string caller_;
    std::string request_;
  };

  // The error for a method or an idempotency key that the cluster does not have yet.
  std::optional<rpc::Status> check_version(const Method& method, const rpc::CallContext& call) const;
  std::optional<rpc::Status> read_key(const rpc::CallContext& call, std::string_view caller, Command& command);
  void serve_method(std::size_t position, rpc::UnaryCall& call, std::string caller, std::string_view request);
  void serve_write(std::size_t position, rpc::UnaryCall& call, std::string caller, std::string_view request);
  rpc::StreamReceiver* open_stream(std::size_t position, rpc::StreamCall& call);
  void open_session(rpc::UnaryCall& call, std::string caller, std::string_view request);
  void close_session(rpc::UnaryCall& call, std::string caller, std::string_view request);

  CallContext& context_;
  std::deque<Handler> handlers_;
  std::deque<StreamHandler> stream_handlers_;
  std::optional<FunctionHandler> function_handler_;
  std::vector<std::unique_ptr<google::protobuf::Message>> requests_;  // one per method, reused
  std::vector<const google::protobuf::Reflection*> flat_requests_;    // likewise; null unless the type is flat (lockstep/encoding.h)
  std::uint64_t opened_count_ = 0;
  node::Pool<EarlyCall> early_calls_;
  node::Pool<WriteCall> writes_;
  node::Pool<ReadCall> reads_;
  node::Pool<CursorStream> cursors_;
  LiveQueries queries_;
  node::Pool<LiveStream> live_streams_;
};

}  // namespace service
