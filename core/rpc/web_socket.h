// core/rpc/web_socket.h: reads and writes WebSocket frames on the server side (RFC 6455 §5).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/rpc/http.h"

namespace rpc::inline lockstep_internal {

class WebSocketListener {
 public:
  virtual void on_socket_message(std::string_view message) = 0;  // a complete text or binary message
  virtual void on_socket_ping(std::string_view payload) = 0;     // to be sent back as a pong
  // The last callback: the client has closed the socket or violated the protocol. `code` is the status to send back (§7.4).
  virtual void on_socket_close(std::uint16_t code) = 0;

 protected:
  ~WebSocketListener() = default;
};

class WebSocketReader {
 public:
  // `message_bytes_max` limits a message, summed over its frames.
  WebSocketReader(std::size_t message_bytes_max, WebSocketListener& listener)
      : message_bytes_max_(message_bytes_max), listener_(listener) {}
  // Accepts input split at any point. The listener may call stop().
  void feed(std::string_view bytes);
  // No callbacks follow.
  void stop();
  // The memory held for an incomplete frame or message.
  std::size_t unfinished_bytes() const { return (input_.empty() ? 0 : input_.capacity()) + (message_.empty() ? 0 : message_.capacity()); }

 private:
  // Returns the length of the first frame, or 0 if that frame is incomplete or ends the socket.
  std::size_t take_frame(std::string_view input);
  std::size_t refuse(std::uint16_t code);

  const std::size_t message_bytes_max_;
  WebSocketListener& listener_;
  std::string input_;    // not read yet
  std::string message_;  // the payload of the earlier fragments
  bool is_in_message_ = false;
  bool is_over_ = false;
};

enum class WebSocketFrame : std::uint8_t { text = 1, close = 8, pong = 10 };
// A complete, unmasked frame, as a server sends it.
std::string web_socket_frame(WebSocketFrame kind, std::string_view payload);
// The frame header for a payload of `size` bytes.
std::string web_socket_frame_head(WebSocketFrame kind, std::size_t size);
// A close frame with this status code.
std::string web_socket_farewell(std::uint16_t code);

// Whether the request asks for a WebSocket upgrade, valid or not (§4.2.1).
bool wants_web_socket(const HttpRequest& request);
// Returns an error message for an invalid upgrade request, or an empty string.
std::string_view web_socket_fault(const HttpRequest& request);
// `Sec-WebSocket-Accept` is the base64 SHA-1 of the client's `Sec-WebSocket-Key` followed by this string (§4.2.2).
inline constexpr std::string_view kWebSocketGuid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

}  // namespace rpc
