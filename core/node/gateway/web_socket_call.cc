#include "core/node/gateway/web_socket_call.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/base/text.h"
#include "core/rpc/base64.h"

namespace node::inline lockstep_internal {
namespace {

constexpr std::uint16_t kGoodbye = 1000;

// ids.cc says why these functions, and not EVP.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
std::string accept_of(std::string_view key) {
  const std::string text = std::string(key) + std::string(rpc::kWebSocketGuid);
  SHA_CTX context;
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  ASSERT(SHA1_Init(&context) == 1);
  ASSERT(SHA1_Update(&context, text.data(), text.size()) == 1);
  ASSERT(SHA1_Final(digest.data(), &context) == 1);
  return rpc::base64_encode(std::string_view(reinterpret_cast<const char*>(digest.data()), digest.size())) + "=";
}
#pragma GCC diagnostic pop

// Returns the value of the cookie `token`, or an empty string if there is none.
std::string_view token_in_cookie(std::string_view cookies) {
  constexpr std::string_view kName = "token=";
  while (!cookies.empty()) {
    const std::string_view cookie = base::trimmed(cookies.substr(0, cookies.find(';')), " ");
    if (cookie.starts_with(kName)) return cookie.substr(kName.size());
    cookies.remove_prefix(std::min(cookies.size(), cookies.find(';') == std::string_view::npos ? cookies.size() : cookies.find(';') + 1));
  }
  return {};
}

// Builds the request that the gateway sees. No other part of the original request identifies the caller.
rpc::HttpRequest request_for_gateway(const rpc::HttpRequest& came) {
  constexpr std::string_view kScheme = "Bearer,";
  rpc::HttpRequest request;
  request.method = "POST";
  request.path = came.path;
  request.query = came.query;
  const std::string_view protocol = came.header("sec-websocket-protocol").value_or("");
  const std::string_view cookie = token_in_cookie(came.header("cookie").value_or(""));
  const std::string_view token = !cookie.empty()                 ? cookie
                                 : protocol.starts_with(kScheme) ? base::trimmed(protocol.substr(kScheme.size()))
                                                                 : "";
  if (!token.empty()) request.headers.push_back({"authorization", "Bearer " + std::string(token)});
  return request;
}

}  // namespace

void WebSocketCall::start(rpc::HttpCall& connection) {
  ASSERT(connection_ == nullptr);
  const rpc::HttpRequest& came = connection.request();
  const std::string_view fault = rpc::web_socket_fault(came);
  if (!fault.empty()) {
    pool_.give_back(*this);
    rpc::HttpResponse refusal = rpc::http_error(400, fault);
    refusal.headers.push_back({"Sec-WebSocket-Version", "13"});
    return connection.respond(std::move(refusal));
  }
  connection_ = &connection;
  request_ = request_for_gateway(came);
  rpc::WebSocketListener& listener = *this;
  reader_.emplace(message_bytes_max_, listener);
  stream_ = nullptr;
  is_asked_ = false;
  answering_ = nullptr;
  std::vector<rpc::HttpHeader> headers = {
      {"Upgrade", "websocket"}, {"Connection", "Upgrade"}, {"Sec-WebSocket-Accept", accept_of(*came.header("sec-websocket-key"))}};
  if (came.header("sec-websocket-protocol").value_or("").starts_with("Bearer")) headers.push_back({"Sec-WebSocket-Protocol", "Bearer"});
  connection.on_cancel(*this);
  if (!connection.upgrade(headers, *this)) return finish().respond(rpc::http_error(400, "a WebSocket needs HTTP/1.1"));
  stream_ = gateway_.open_stream(*this);
}

void WebSocketCall::on_socket_message(std::string_view message) {
  if (stream_ != nullptr) {
    if (!stream_->receive(std::string(message))) on_message_refused();
    return;
  }
  if (std::exchange(is_asked_, true)) return;  // one question has one answer
  request_.body = message;
  gateway_.answer(*this);
}

void WebSocketCall::on_socket_ping(std::string_view payload) {
  pong_ = rpc::web_socket_frame(rpc::WebSocketFrame::pong, payload);  // the last ping is enough (RFC 6455 §5.5.3)
  if (frame_bytes_left_ == 0) connection_->send(std::exchange(pong_, {}));
}

void WebSocketCall::on_socket_close(std::uint16_t code) {
  stop_answering();
  if (frame_bytes_left_ == 0) connection_->send(rpc::web_socket_farewell(code));
  finish().end();
}

void WebSocketCall::on_cancelled() {
  stop_answering();
  finish();
}

void WebSocketCall::stop_answering() {
  if (answering_ != nullptr) std::exchange(answering_, nullptr)->on_cancelled();
}

void WebSocketCall::respond(rpc::HttpResponse response) {
  if (!response.body.empty()) send(response.body);
  end();
}

void WebSocketCall::begin_part(std::size_t size) {
  ASSERT(frame_bytes_left_ == 0);
  frame_bytes_left_ = size;
  connection_->send(rpc::web_socket_frame_head(rpc::WebSocketFrame::text, size));
}

void WebSocketCall::send(std::string_view part) {
  if (frame_bytes_left_ == 0) begin_part(part.size());
  ASSERT(part.size() <= frame_bytes_left_);
  connection_->send(part);
  frame_bytes_left_ -= part.size();
  if (frame_bytes_left_ == 0 && !pong_.empty()) connection_->send(std::exchange(pong_, {}));
}

void WebSocketCall::end() {
  connection_->send(rpc::web_socket_farewell(kGoodbye));
  finish().end();
}

rpc::HttpCall& WebSocketCall::finish() {
  reader_->stop();
  base::release(request_.body);
  frame_bytes_left_ = 0;
  pong_.clear();
  stream_ = nullptr;
  answering_ = nullptr;
  pool_.give_back(*this);
  return *std::exchange(connection_, nullptr);
}

}  // namespace node
