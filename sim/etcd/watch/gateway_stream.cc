#include "sim/etcd/watch/gateway_stream.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "core/api/watch.pb.h"
#include "core/base/bytes.h"
#include "core/base/text.h"
#include "sim/etcd/text/json_text.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// The example of RFC 6455 §1.3.
constexpr std::string_view kHandshake =
    "GET /v3/watch HTTP/1.1\r\nHost: member\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n";
constexpr std::string_view kAccepted = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";

// The first byte of a frame (RFC 6455 §5.2).
constexpr unsigned kLastFrame = 0x80;
constexpr unsigned kTextFrame = 1;
constexpr unsigned kCloseFrame = 8;
constexpr unsigned kPingFrame = 9;
constexpr unsigned kPongFrame = 10;
constexpr std::size_t kTwoBytesOfLength = 126;  // a 16-bit length follows; 127 means a 64-bit length
constexpr std::string_view kPingPayload = "there?";

// Requires: the payload is shorter than 64 KiB.
std::string masked_frame(unsigned first_byte, std::string_view payload) {
  constexpr std::string_view kMask = "\x12\xab\x34\xcd";
  const std::size_t size = payload.size();
  std::string frame{static_cast<char>(first_byte), static_cast<char>(0x80U | std::min(size, kTwoBytesOfLength))};
  if (size >= kTwoBytesOfLength) frame.append({static_cast<char>(size >> 8U), static_cast<char>(size)});
  frame += kMask;
  for (std::size_t i = 0; i < size; ++i) frame += static_cast<char>(payload[i] ^ kMask[i % kMask.size()]);
  return frame;
}

}  // namespace

GatewayStream::GatewayStream(const io::World& world, const io::Address& address, Form form, unsigned spelling,
                             GatewayStreamListener& listener)
    : world_(world), form_(form), spelling_(spelling), listener_(listener), stream_(world.network.connect(address, *this)) {}

void GatewayStream::send(std::string_view request) {
  const std::string json = to_json_text(*etcdserverpb::WatchRequest::descriptor(), request, spelling_);
  if (form_ == Form::post) {
    if (!is_connected_) held_ += json;
    return;
  }
  if (json.size() % 3 == 0) {  // in two frames, with a ping between them
    const std::size_t half = json.size() / 2;
    held_ += masked_frame(kTextFrame, json.substr(0, half)) + masked_frame(kLastFrame | kPingFrame, kPingPayload);
    held_ += masked_frame(kLastFrame, json.substr(half));
    ++pings_unanswered_;
  } else {
    held_ += masked_frame(kLastFrame | kTextFrame, json);
  }
  flush();
}

void GatewayStream::on_writable() {
  if (!std::exchange(is_connected_, true)) {
    output_ = form_ == Form::web_socket
                  ? std::string(kHandshake)
                  : "POST /v3/watch HTTP/1.1\r\nHost: member\r\nContent-Length: " + std::to_string(held_.size()) + "\r\n\r\n" + held_;
  }
  flush();
}

void GatewayStream::flush() {
  if (answer_.status() == 101) output_ += std::exchange(held_, {});
  if (!output_.empty() && !is_over_) output_.erase(0, stream_->write(base::as_bytes(output_)));
}

void GatewayStream::on_readable() {
  if (is_over_) return;
  std::array<std::byte, 16U << 10U> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init): it is read into
  const io::ReadResult read = stream_->read(buffer);
  input_.append(base::as_text(std::span(buffer).first(read.count)));
  answer_.take(input_);
  if (answer_.is_malformed()) fault_ = "the response is not valid HTTP";
  if (answer_.status() == 101 && answer_.header("Sec-WebSocket-Accept") != kAccepted)
    fault_ = "the WebSocket handshake returned the wrong accept key";
  constexpr std::string_view kResult = R"({"result":)";
  while (fault_.empty() && !is_over_) {
    const std::optional<std::string> line = answer_.status() == 101 ? next_frame() : next_line();
    if (!line) break;
    if (line->starts_with(R"({"error":)")) return end_soon();
    const bool is_result = line->starts_with(kResult) && line->ends_with('}');
    const std::optional<std::string> message = is_result ? from_json_text(*etcdserverpb::WatchResponse::descriptor(),
                                                                          line->substr(kResult.size(), line->size() - kResult.size() - 1))
                                                         : std::nullopt;
    if (message) listener_.on_gateway_message(*message);
    else fault_ = "a line is not a watch response: " + base::escaped(line->substr(0, 200));
  }
  if (!fault_.empty() || read.finished || (answer_.is_whole() && answer_.status() != 101)) return end_soon();
  flush();
}

std::optional<std::string> GatewayStream::next_line() {
  std::string& body = answer_.body();
  const std::size_t end = body.find('\n');
  if (answer_.status() != 200 || end == std::string::npos) return std::nullopt;
  std::string line = body.substr(0, end);
  body.erase(0, end + 1);
  return line;
}

// The payload of the next text frame.
std::optional<std::string> GatewayStream::next_frame() {
  while (input_.size() >= 2) {
    const auto byte = [this](std::size_t at) { return std::size_t{static_cast<unsigned char>(input_[at])}; };
    const std::size_t head = byte(1) < kTwoBytesOfLength ? 2 : byte(1) == kTwoBytesOfLength ? 4 : 10;
    if (input_.size() < head) break;
    std::size_t size = head == 2 ? byte(1) : 0;
    for (std::size_t at = 2; at < head; ++at) size = size << 8U | byte(at);
    if (input_.size() - head < size) break;
    const std::size_t kind = byte(0);
    std::string payload = input_.substr(head, size);
    input_.erase(0, head + size);
    if (kind == (kLastFrame | kTextFrame)) return payload;
    if (kind == (kLastFrame | kPongFrame) && payload == kPingPayload && pings_unanswered_-- > 0) continue;
    if (kind != (kLastFrame | kCloseFrame)) fault_ = "the member sent an unexpected WebSocket frame";
    end_soon();
    break;
  }
  return std::nullopt;
}

// Defers the end, because the connection is destroyed with this object and may be the caller.
void GatewayStream::end_soon() {
  if (!std::exchange(is_over_, true)) world_.loop.at_end_of_turn(hook_);
}

void GatewayStream::on_end_of_turn() { fault_.empty() ? listener_.on_gateway_end() : listener_.on_gateway_fault(fault_); }

}  // namespace sim::etcd
