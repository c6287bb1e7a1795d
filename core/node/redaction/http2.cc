#include "core/node/redaction/http2.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <utility>

namespace node::redaction::inline lockstep_internal {

namespace {

constexpr std::size_t kOpenBodiesMax = 20'000;

}  // namespace

Http2Redactor::Http2Redactor(Redaction& redaction, std::unique_ptr<MessagesRedactor> first_call)
    : redaction_(redaction), is_of_caller_(false), headers_(redaction) {
  bodies_[1] = grpc_redactor(redaction.placeholder(), std::move(first_call));
}

void Http2Redactor::feed(std::span<char> bytes) {
  while (!bytes.empty()) {
    if (stage_ == Stage::head && head_size_ == 0 && bytes.size() >= head_.size()) {
      begin_frame(bytes.data());
      bytes = bytes.subspan(head_.size());
    } else if (stage_ == Stage::head) {
      head_[head_size_++] = static_cast<char>(take_byte(bytes));
      if (head_size_ == head_.size()) begin_frame(head_.data());
    } else if (stage_ == Stage::pad_length) {
      behind_ = std::min<std::uint64_t>(take_byte(bytes), payload_);
      payload_ -= behind_;
      stage_ = Stage::payload;
    }
    if (stage_ == Stage::payload) feed_payload(bytes);
  }
}

inline void Http2Redactor::begin_frame(const char* head) {
  const auto byte = [head](int at) { return std::uint32_t{static_cast<std::uint8_t>(head[at])}; };
  head_size_ = 0;
  payload_ = byte(0) << 16U | byte(1) << 8U | byte(2);
  type_ = static_cast<std::uint8_t>(head[3]);
  flags_ = static_cast<std::uint8_t>(head[4]);
  stream_ = (byte(5) << 24U | byte(6) << 16U | byte(7) << 8U | byte(8)) & 0x7fffffffU;
  stage_ = Stage::payload;
  target_ = nullptr;
  if (type_ == NGHTTP2_DATA) {
    if (const auto found = bodies_.find(stream_); found != bodies_.end()) target_ = found->second.get();
  } else if (is_of_caller_ && (type_ == NGHTTP2_HEADERS || type_ == NGHTTP2_CONTINUATION)) {
    target_ = &headers_;
  }
  if (type_ <= NGHTTP2_HEADERS && (flags_ & NGHTTP2_FLAG_PADDED) != 0 && payload_ > 0) {
    --payload_;
    stage_ = Stage::pad_length;
  }
  if (type_ != NGHTTP2_HEADERS) return;
  has_no_body_ = (flags_ & NGHTTP2_FLAG_END_STREAM) != 0;
  if ((flags_ & NGHTTP2_FLAG_PRIORITY) != 0) before_ = std::min<std::uint64_t>(5, payload_);
  payload_ -= before_;
}

inline void Http2Redactor::feed_payload(std::span<char>& bytes) {
  if (before_ > 0) take_front(bytes, before_);
  const std::span<char> payload = take_front(bytes, payload_);
  if (target_ != nullptr) target_->feed(payload);
  if (behind_ > 0) take_front(bytes, behind_);
  if (before_ + payload_ + behind_ == 0) end_frame();
}

inline void Http2Redactor::end_frame() {
  stage_ = Stage::head;
  if (target_ == &headers_ && (flags_ & NGHTTP2_FLAG_END_HEADERS) != 0) {
    const Body body = headers_.take_body();
    if (stream_ > newest_stream_ && !has_no_body_) begin_request(body);
    newest_stream_ = std::max(newest_stream_, stream_);
  }
  if (bodies_.empty()) return;
  if (type_ == NGHTTP2_RST_STREAM || (type_ <= NGHTTP2_HEADERS && (flags_ & NGHTTP2_FLAG_END_STREAM) != 0)) bodies_.erase(stream_);
}

void Http2Redactor::begin_request(const Body& body) {
  std::unique_ptr<io::Redactor> redactor = redaction_.open_body(body);
  if (redactor == nullptr) return;
  if (bodies_.size() == kOpenBodiesMax) return redaction_.placeholder().give_up("a client has too many unfinished requests");
  bodies_[stream_] = std::move(redactor);
}

}  // namespace node::redaction
