#include "core/rpc/web_socket.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/release.h"
#include "core/base/text.h"
#include "core/rpc/http_syntax.h"

namespace rpc::inline lockstep_internal {
namespace {

constexpr std::uint8_t kContinuation = 0;
constexpr std::uint8_t kBinary = 2;
constexpr std::uint8_t kClose = 8;
constexpr std::uint8_t kPing = 9;
constexpr std::uint8_t kPong = 10;
constexpr std::uint8_t kFinal = 0x80;
constexpr std::uint8_t kMasked = 0x80;
constexpr std::size_t kControlBytesMax = 125;

constexpr std::uint16_t kGoodbye = 1000;
constexpr std::uint16_t kProtocolError = 1002;
constexpr std::uint16_t kTooLarge = 1009;

std::uint64_t length_in(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes) value = value << 8U | static_cast<unsigned char>(byte);
  return value;
}

void append_big_endian(std::string& out, std::uint64_t value, unsigned width) {
  for (unsigned shift = 8 * width; shift > 0; shift -= 8) out.push_back(static_cast<char>(value >> (shift - 8)));
}

// Whether a header called `name` has `word` in its comma-separated list, in any letter case.
bool lists(const HttpRequest& request, std::string_view name, std::string_view word) {
  std::string words = ",";
  for (const HttpHeader& one : request.headers) {
    if (one.name == name) words += base::lower(one.value) + ",";
  }
  std::erase_if(words, [](char c) { return c == ' ' || c == '\t'; });
  return words.find("," + std::string(word) + ",") != std::string::npos;
}

}  // namespace

void WebSocketReader::feed(std::string_view bytes) {
  if (is_over_) return;
  input_.append(bytes);
  std::size_t taken = 0;
  while (!is_over_) {
    const std::size_t size = take_frame(std::string_view(input_).substr(taken));
    if (size == 0) break;
    taken += size;
  }
  input_.erase(0, taken);
  if (taken > 0) input_.shrink_to_fit();
}

void WebSocketReader::stop() {
  is_over_ = true;
  base::release(input_);
  base::release(message_);
}

std::size_t WebSocketReader::refuse(std::uint16_t code) {
  stop();
  listener_.on_socket_close(code);
  return 0;
}

std::size_t WebSocketReader::take_frame(std::string_view input) {
  if (input.size() < 2) return 0;
  const auto first = static_cast<std::uint8_t>(input[0]);
  const auto second = static_cast<std::uint8_t>(input[1]);
  const std::uint8_t kind = first & 0x0FU;
  const std::size_t short_size = second & 0x7FU;
  const std::size_t size_bytes = short_size == 126 ? 2 : short_size == 127 ? 8 : 0;
  const std::size_t head = 2 + size_bytes + 4;
  const bool is_control = kind >= kClose;
  const bool is_known = kind <= kBinary || (is_control && kind <= kPong);
  const bool is_in_order = is_control || (kind == kContinuation) == is_in_message_;
  const bool is_proper_control = (first & kFinal) != 0 && short_size <= kControlBytesMax;
  // No extension was negotiated, so the reserved bits must be 0. A client's frames must be masked.
  if ((first & 0x70U) != 0 || (second & kMasked) == 0 || !is_known || !is_in_order) return refuse(kProtocolError);
  if (is_control && !is_proper_control) return refuse(kProtocolError);
  if (input.size() < head) return 0;
  const std::uint64_t size = size_bytes == 0 ? short_size : length_in(input.substr(2, size_bytes));
  if (!is_control && size > message_bytes_max_ - message_.size()) return refuse(kTooLarge);
  if (input.size() - head < size) return 0;

  std::string payload(input.substr(head, static_cast<std::size_t>(size)));
  const std::string_view mask = input.substr(head - 4, 4);
  for (std::size_t i = 0; i < payload.size(); ++i) payload[i] = static_cast<char>(payload[i] ^ mask[i % 4]);
  if (kind == kClose) return refuse(kGoodbye);
  if (kind == kPing) listener_.on_socket_ping(payload);
  if (is_control) return head + payload.size();
  is_in_message_ = (first & kFinal) == 0;
  message_ += payload;
  if (!is_in_message_) listener_.on_socket_message(std::exchange(message_, std::string()));
  return head + payload.size();
}

std::string web_socket_frame_head(WebSocketFrame kind, std::size_t size) {
  std::string head(1, static_cast<char>(kFinal | static_cast<std::uint8_t>(kind)));
  if (size <= kControlBytesMax) {
    head.push_back(static_cast<char>(size));
  } else {
    ASSERT(kind == WebSocketFrame::text);
    const bool is_short = size <= UINT16_MAX;
    head.push_back(is_short ? 126 : 127);
    append_big_endian(head, size, is_short ? 2 : 8);
  }
  return head;
}

std::string web_socket_frame(WebSocketFrame kind, std::string_view payload) {
  return web_socket_frame_head(kind, payload.size()).append(payload);
}

std::string web_socket_farewell(std::uint16_t code) {
  std::string payload;
  append_big_endian(payload, code, 2);
  return web_socket_frame(WebSocketFrame::close, payload);
}

bool wants_web_socket(const HttpRequest& request) {
  return lists(request, "connection", "upgrade") && lists(request, "upgrade", "websocket");
}

std::string_view web_socket_fault(const HttpRequest& request) {
  if (request.method != "GET") return "a WebSocket handshake must use GET";
  if (request.header("sec-websocket-version") != "13") return "Sec-WebSocket-Version must be 13";
  if (request.header("sec-websocket-key").value_or("").size() != 24) return "Sec-WebSocket-Key must be 16 bytes in base64";
  return {};
}

}  // namespace rpc
