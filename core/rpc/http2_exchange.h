// core/rpc/http2_exchange.h: a plain HTTP request on an HTTP/2 connection, from the end of its headers to the end of its stream.
//
//   begun -> body -> serving -> answered     for a streamed response: serving -> sending -> answered
//                                            an invalid or slow request gets an error response
//            body -> parked -> serving       it waits while its connection has too much unsent output
//   any   -> gone                            the stream or the connection ended
//
// Until it has a response, the request counts towards its connection's memory limit for unfinished requests (unfinished.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/exchange.h"
#include "core/rpc/http.h"
#include "core/rpc/http2_request.h"
#include "core/rpc/unfinished.h"
#include "io/clock.h"
#include "io/memory_ledger.h"

namespace rpc::inline lockstep_internal {

class Connection;

class Http2Exchange final : public Exchange, private HttpCall, private UnfinishedRequest {
 public:
  // `request` has already received the headers.
  Http2Exchange(Connection& connection, std::int32_t stream_id, std::unique_ptr<Http2Request> request);
  Http2Exchange(const Http2Exchange&) = delete;
  Http2Exchange& operator=(const Http2Exchange&) = delete;

  // Exchange
  void on_header(std::string_view, std::string_view) override {}  // trailers are ignored
  void on_headers_end() override;
  void on_data(std::string_view bytes) override;
  void on_half_close() override;
  void on_gone() override;
  void retire() override;
  bool is_half_closed() const override { return half_closed_; }
  void mind_request() override;
  void unpark() override;
  void give_room() override;
  ssize_t read_data(std::size_t length, std::uint32_t& flags) override;
  std::string_view front(std::size_t length) const override;
  void pop(std::size_t length) override;

 private:
  enum class Stage : std::uint8_t { begun, body, parked, serving, sending, answered, gone };

  ~Http2Exchange();

  // HttpCall
  const HttpRequest& request() const override { return request_->request(); }
  std::string take_body() override;
  void respond(HttpResponse response) override;
  void begin(HttpResponse head) override;
  void send(std::string_view part) override;
  void end() override;
  void begin_part(std::size_t) override {}
  io::MemoryLedger& memory() override;
  void set_backlog(HttpBacklog backlog) override;
  std::size_t queued_bytes() const override { return body_.size() - taken_; }
  void want_room(HttpRoom& waiting) override;
  bool upgrade(const std::vector<HttpHeader>&, HttpTunnel&) override { return false; }
  void on_cancel(CallCancelled& waiting) override { waiting_ = &waiting; }
  std::string peer_text() const override;
  std::string_view verified_identity() const override;
  std::uint64_t connection() const override;
  bool is_secure() const override;

  void serve();
  bool reserve_request_memory();  // false: the connection's limit is exceeded, and this request was refused
  void refuse(HttpResponse why);
  void answer(HttpResponse response);
  void submit(const HttpResponse& head, bool is_in_parts, bool has_body);
  bool is_held_back() const override;
  void on_overdue(base::Duration timeout) override;
  void on_timer();

  Connection& connection_;
  Stage stage_ = Stage::begun;
  std::unique_ptr<Http2Request> request_;  // until it is answered
  bool half_closed_ = false;
  std::vector<HttpHeader> common_headers_;  // added to every response
  CallCancelled* waiting_ = nullptr;        // the handler that holds the call
  HttpRoom* room_ = nullptr;                // that handler, while it waits for the client to read
  std::string body_;                        // the body of the response
  std::size_t taken_ = 0;                   // bytes of body_ that the session has read
  HttpBacklog backlog_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace rpc
