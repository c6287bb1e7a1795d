// core/node/gateway/web_socket_call.h: a call of the JSON gateway over a WebSocket (behaviour reference §10.3).
//
// Each client message is a JSON request, and each line of the response becomes a message. So a browser can create and cancel watchers while
// it receives events. A browser cannot set `Authorization` on a WebSocket, so the token comes as the sub-protocol `Bearer, TOKEN` or as the
// cookie `token`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/gateway/json_stream.h"
#include "core/node/pool.h"
#include "core/rpc/http.h"
#include "core/rpc/web_socket.h"

namespace node::inline lockstep_internal {

class WebSocketCall final : private rpc::HttpCall, private rpc::HttpTunnel, private rpc::WebSocketListener, private rpc::CallCancelled {
 public:
  class Gateway {
   public:
    // Opens a stream if the call's path names a client-streaming method. Returns null for any other path.
    virtual JsonStream* open_stream(rpc::HttpCall& call) = 0;
    virtual void answer(rpc::HttpCall& call) = 0;

   protected:
    ~Gateway() = default;
  };

  WebSocketCall(Gateway& gateway, Pool<WebSocketCall>& pool, std::size_t message_bytes_max)
      : gateway_(gateway), pool_(pool), message_bytes_max_(message_bytes_max) {}

  // Requires: the request wants a WebSocket.
  void start(rpc::HttpCall& connection);

 private:
  // The gateway calls these functions.
  const rpc::HttpRequest& request() const override { return request_; }
  std::string take_body() override { return std::exchange(request_.body, {}); }
  void respond(rpc::HttpResponse response) override;
  void begin(rpc::HttpResponse) override {}
  void send(std::string_view part) override;
  void end() override;
  void begin_part(std::size_t size) override;
  bool delimits_parts() const override { return true; }
  io::MemoryLedger& memory() override { return connection_->memory(); }
  void set_backlog(rpc::HttpBacklog backlog) override { connection_->set_backlog(backlog); }
  std::size_t queued_bytes() const override { return connection_->queued_bytes(); }
  void want_room(rpc::HttpRoom& waiting) override { connection_->want_room(waiting); }
  bool upgrade(const std::vector<rpc::HttpHeader>&, rpc::HttpTunnel&) override { return false; }
  void on_cancel(rpc::CallCancelled& waiting) override { answering_ = &waiting; }
  std::string peer_text() const override { return connection_->peer_text(); }
  std::string_view verified_identity() const override { return connection_->verified_identity(); }
  std::uint64_t connection() const override { return connection_->connection(); }
  bool is_secure() const override { return connection_->is_secure(); }

  // These functions receive the client's input.
  void on_bytes(std::string_view bytes) override { reader_->feed(bytes); }
  void on_end() override { on_socket_close(1000); }
  std::size_t unfinished_bytes() const override { return reader_->unfinished_bytes(); }
  void on_message_refused() override { on_socket_close(1013); }  // "try again later"
  void on_socket_message(std::string_view message) override;
  void on_socket_ping(std::string_view payload) override;
  void on_socket_close(std::uint16_t code) override;
  void on_cancelled() override;

  void stop_answering();
  rpc::HttpCall& finish();  // back to the pool; the connection is the caller's

  Gateway& gateway_;
  Pool<WebSocketCall>& pool_;
  const std::size_t message_bytes_max_;
  rpc::HttpCall* connection_ = nullptr;  // null: idle
  rpc::HttpRequest request_;             // as the gateway sees it
  std::optional<rpc::WebSocketReader> reader_;
  JsonStream* stream_ = nullptr;  // that hears the messages; null: the first one is the request
  bool is_asked_ = false;
  rpc::CallCancelled* answering_ = nullptr;  // who is at work on the answer
  std::size_t frame_bytes_left_ = 0;         // the rest of the frame that is being sent; no other frame can be sent meanwhile
  std::string pong_;                         // the frame that answers the last ping, if it has to wait for that
};

}  // namespace node
