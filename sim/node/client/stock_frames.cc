#include "sim/node/client/stock_frames.h"

#include <algorithm>

namespace sim::inline lockstep_internal {

namespace {

// RFC 9113 §3.4, §4.1 and §6.
namespace h2 {

constexpr std::size_t kPrefaceBytes = 24;
constexpr std::size_t kHeaderBytes = 9;
constexpr std::size_t kTypeAt = 3;
constexpr std::size_t kFlagsAt = 4;
constexpr std::size_t kStreamAt = 5;
constexpr std::size_t kSettingBytes = 6;
constexpr char kData = 0;
constexpr char kHeaders = 1;
constexpr char kSettings = 4;
constexpr char kPing = 6;
constexpr char kGoaway = 7;
constexpr std::byte kUnknownType{0x7f};  // the receiver must ignore such a frame
constexpr char kEndStream = 1;
constexpr char kAck = 1;
constexpr std::uint32_t kInitialWindowSize = 4;

std::uint32_t number_at(std::string_view bytes, std::size_t at, std::size_t size) {
  std::uint32_t value = 0;
  for (const char byte : bytes.substr(at, size)) value = value << 8U | static_cast<unsigned char>(byte);
  return value;
}

std::string number(std::size_t value, std::size_t size) {
  std::string bytes;
  while (size-- > 0) bytes += static_cast<char>(value >> (8 * size));
  return bytes;
}

std::string frame(char type, char flags, std::uint32_t stream, const std::string& payload) {
  return number(payload.size(), 3) + type + flags + number(stream, 4) + payload;
}

}  // namespace h2

}  // namespace

void StockFrames::from_channel(std::string_view bytes, std::string& wire) {
  unsent_.append(bytes);
  std::size_t at = 0;
  if (!has_preface_) {
    if (unsent_.size() < h2::kPrefaceBytes) return;
    has_preface_ = true;
    at = h2::kPrefaceBytes;
    wire.append(unsent_, 0, at);
  }
  while (unsent_.size() - at >= h2::kHeaderBytes) {
    const std::size_t size = h2::kHeaderBytes + h2::number_at(unsent_, at, 3);
    if (unsent_.size() - at < size) break;
    forward_frame(unsent_.substr(at, size), wire);
    at += size;
  }
  unsent_.erase(0, at);
}

void StockFrames::forward_frame(std::string frame, std::string& wire) {
  const char type = frame[h2::kTypeAt];
  const std::uint32_t stream = h2::number_at(frame, h2::kStreamAt, 4);
  if (type == h2::kHeaders) last_stream_ = stream;
  if (library_ == Library::go && type == h2::kSettings) narrow_window(frame);
  if (library_ == Library::node && type == h2::kData && frame[h2::kFlagsAt] == h2::kEndStream && frame.size() > h2::kHeaderBytes) {
    frame[h2::kFlagsAt] = 0;
    frame += h2::frame(h2::kData, h2::kEndStream, stream, {});
  }
  wire += frame;
}

void StockFrames::narrow_window(std::string& settings) {
  for (std::size_t at = h2::kHeaderBytes; at < settings.size(); at += h2::kSettingBytes) {
    if (h2::number_at(settings, at, 2) != h2::kInitialWindowSize) continue;
    channel_window_bytes_ = h2::number_at(settings, at + 2, 4);
    window_bytes_ = std::min(channel_window_bytes_, kDefaultWindowBytes);
    settings.replace(at + 2, 4, h2::number(window_bytes_, 4));
  }
}

void StockFrames::from_server(std::span<std::byte> bytes, std::string& wire) {
  constexpr std::uint32_t kSettingsForChannel = 2;  // the server's own, and its acknowledgement of the channel's
  if (library_ != Library::go) return;
  for (;;) {
    const std::size_t skipped = std::min(payload_left_, bytes.size());
    payload_left_ -= skipped;
    bytes = bytes.subspan(skipped);
    if (bytes.empty()) return;
    const auto byte = static_cast<char>(bytes.front());
    if (header_.size() == h2::kTypeAt && byte == h2::kSettings && ++server_settings_ > kSettingsForChannel)
      bytes.front() = h2::kUnknownType;
    header_ += byte;
    bytes = bytes.subspan(1);
    if (header_.size() == h2::kHeaderBytes) on_server_header(wire);
  }
}

// The channel only updates its window when half of it is used. No stream starves before then, because a ping follows every DATA frame and
// widens the window.
void StockFrames::on_server_header(std::string& wire) {
  const char type = header_[h2::kTypeAt];
  const bool is_answer_to_ping = type == h2::kPing && header_[h2::kFlagsAt] == h2::kAck;
  payload_left_ = h2::number_at(header_, 0, 3);
  header_.clear();
  if (type == h2::kData && !is_pinging_) {
    is_pinging_ = true;
    wire += h2::frame(h2::kPing, 0, 0, "estimate");
  }
  if (!is_answer_to_ping) return;
  is_pinging_ = false;
  if (window_bytes_ == channel_window_bytes_) return;
  window_bytes_ = std::min(2 * window_bytes_, channel_window_bytes_);
  wire += h2::frame(h2::kSettings, 0, 0, h2::number(h2::kInitialWindowSize, 2) + h2::number(window_bytes_, 4));
}

void StockFrames::say_goodbye(std::string& wire) const {
  if (has_preface_) wire += h2::frame(h2::kGoaway, 0, 0, h2::number(library_ == Library::go ? last_stream_ : 0, 4) + h2::number(0, 4));
}

}  // namespace sim
