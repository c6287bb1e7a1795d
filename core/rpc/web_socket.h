// core/rpc/web_socket.h: the frames of a WebSocket, as a server reads and writes them (RFC 6455 §5).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/rpc/http.h"

namespace rpc {

class WebSocketListener {
 public:
  virtual void on_socket_message(std::string_view message) = 0;  // whole, of text or not
  virtual void on_socket_ping(std::string_view payload) = 0;     // to be sent back as a pong
  // The last: the client says goodbye, or breaks a rule. `code` is what it is to be told (§7.4).
  virtual void on_socket_close(std::uint16_t code) = 0;

 protected:
  ~WebSocketListener() = default;
};

class WebSocketReader {
 public:
  // Of one message, in however many frames.
  WebSocketReader(std::size_t message_bytes_max, WebSocketListener& listener)
      : message_bytes_max_(message_bytes_max), listener_(listener) {}
  // In pieces as they come. The listener may stop() it.
  void feed(std::string_view bytes);
  // Nothing more is told.
  void stop();
  // What it keeps of a frame or a message that is not complete.
  std::size_t unfinished_bytes() const { return (input_.empty() ? 0 : input_.capacity()) + (message_.empty() ? 0 : message_.capacity()); }

 private:
  // How long the first frame is; 0: the rest of it has not come, or it is the last.
  std::size_t take_frame(std::string_view input);
  std::size_t refuse(std::uint16_t code);

  const std::size_t message_bytes_max_;
  WebSocketListener& listener_;
  std::string input_;    // not read yet
  std::string message_;  // of the frames before
  bool is_in_message_ = false;
  bool is_over_ = false;
};

enum class WebSocketFrame : std::uint8_t { text = 1, close = 8, pong = 10 };
// Whole, and not masked, as a server's are.
std::string web_socket_frame(WebSocketFrame kind, std::string_view payload);
// What goes before a payload of that size.
std::string web_socket_frame_head(WebSocketFrame kind, std::size_t size);
// With its code.
std::string web_socket_farewell(std::uint16_t code);

// Whether the client wants to go on with a WebSocket, well or not (§4.2.1).
bool wants_web_socket(const HttpRequest& request);
// What is wrong with such a request; empty: nothing.
std::string_view web_socket_fault(const HttpRequest& request);
// Behind the client's `Sec-WebSocket-Key`: of both the SHA-1 in base64 is `Sec-WebSocket-Accept` (§4.2.2).
inline constexpr std::string_view kWebSocketGuid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

}  // namespace rpc
