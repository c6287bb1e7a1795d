// core/rpc/http2_exchange.h: a request for a page on an HTTP/2 connection, from the end of its headers to the end of its stream.
//
//   begun -> body -> serving -> answered     at once, or in parts: serving -> sending -> answered
//                                            a request that breaks a rule, or comes too slowly, is answered with what is wrong
//            body -> parked -> serving       it waits while its connection has too much output already
//   any   -> gone                            the stream or the connection ended
//
// Until it is answered it counts among the unfinished requests of its connection, which bounds what they hold together.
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

namespace rpc {

class Connection;

class Http2Exchange final : public Exchange, private HttpCall, private UnfinishedRequest, private io::Timer {
 public:
  // `request` has heard of its headers.
  Http2Exchange(Connection& connection, std::int32_t stream_id, std::unique_ptr<Http2Request> request);
  Http2Exchange(const Http2Exchange&) = delete;
  Http2Exchange& operator=(const Http2Exchange&) = delete;

  // Exchange
  std::int32_t stream_id() const override { return stream_id_; }
  void on_header(std::string_view, std::string_view) override {}  // trailers: no page asks for them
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
  bool keep();  // false: together they hold too much, and this one has been refused
  void answer(HttpResponse response);
  void submit(const HttpResponse& head, bool is_in_parts, bool has_body);
  bool is_held_back() const override;
  void on_overdue(base::Duration patience) override;
  void on_timer() override;

  Connection& connection_;
  const std::int32_t stream_id_;
  Stage stage_ = Stage::begun;
  std::unique_ptr<Http2Request> request_;  // until it is answered
  bool half_closed_ = false;
  std::vector<HttpHeader> common_headers_;  // added to every response
  CallCancelled* waiting_ = nullptr;        // the handler that keeps the call
  HttpRoom* room_ = nullptr;                // likewise, while it waits for the client to take what there is
  std::string body_;                        // of the answer
  std::size_t taken_ = 0;                   // of it, by the session
  HttpBacklog backlog_;
};

}  // namespace rpc
