// core/node/gateway/json_output.h: sends the responses of a service as JSON, as fast as the client reads them.
//
// Responses wait in serialized form and count against the memory limit, as for gRPC; only a few pieces of JSON exist at a time. A large
// response is measured first, so that it can be one HTTP chunk or one WebSocket frame, because clients parse each of those separately.
// So a message that has no form in JSON is found before any of it is sent.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>

#include "core/node/gateway/gateway_context.h"
#include "core/node/gateway/json_writer.h"
#include "core/node/request/slice_queue.h"
#include "core/rpc/http.h"

namespace node::inline lockstep_internal {

// Everything is sent on a later turn than it was queued, and the listener is called only from there.
class JsonOutput final : private Sliced, private rpc::HttpRoom {
 public:
  class Listener {
   public:
    // The output is about to end the call. Calls stop(), and returns the call.
    virtual rpc::HttpCall& release_call() = 0;
    // Is called after want_drained(), once the client has read everything.
    virtual void on_drained() {}

   protected:
    ~Listener() = default;
  };

  JsonOutput(GatewayContext& context, Listener& listener) : context_(context), listener_(listener) {}

  // `call` and `method` outlive the output, or stop() comes first.
  void start(rpc::HttpCall& call, const google::protobuf::MethodDescriptor& method);
  // Adds a header to the HTTP response. Requires: nothing was pushed yet.
  void set_header(std::string_view name, std::string_view value) { headers_[name] = value; }
  // One response: the concatenation of the parts.
  void push(std::vector<std::string> parts);
  void send_headers();
  // Ends the call after what is queued.
  void close(rpc::Status status);
  void want_drained();
  // What the client has not taken, converted or not.
  std::size_t queued_bytes() const { return backlog_.bytes + call_->queued_bytes(); }
  void stop();

 private:
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_room() override;
  void schedule();
  void wait_for_client();
  void step();
  void measure();
  void refuse_message(const std::string& fault);
  void count_piece();
  void respond(rpc::HttpResponse response);
  void begin_message();
  void send_piece();
  void free_parts(std::size_t count);
  void begin_response(int status);
  void end();

  GatewayContext& context_;
  Listener& listener_;
  rpc::HttpCall* call_ = nullptr;  // null: stopped
  const google::protobuf::Descriptor* type_ = nullptr;
  bool is_stream_ = false;
  std::string suffix_;                               // follows each message
  std::map<std::string_view, std::string> headers_;  // the names are literals
  std::deque<std::vector<std::string>> messages_;
  rpc::HttpBacklog backlog_;  // the backlog of `messages_`
  std::optional<rpc::Status> status_;
  bool has_begun_ = false;  // the response of HTTP
  bool waits_for_client_ = false;
  bool wants_drained_ = false;
  bool wants_headers_ = false;

  // These fields hold the conversion of the first queued message.
  std::optional<JsonWriter> writer_;
  std::optional<JsonWriter> measurer_;  // runs ahead to the end before anything is sent
  std::size_t measured_bytes_ = 0;
  bool is_measured_ = false;
  std::string piece_;                    // written, and not sent yet
  std::size_t counted_piece_bytes_ = 0;  // in `backlog_`
  std::size_t freed_parts_ = 0;
};

}  // namespace node
