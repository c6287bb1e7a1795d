#include "core/node/redaction/http1.h"

#include <optional>
#include <string_view>
#include <utility>

#include "core/base/number.h"
#include "core/base/text.h"
#include "core/rpc/http_syntax.h"

namespace node::redaction::inline lockstep_internal {

namespace {

constexpr std::size_t kLineKeptMax = 256;

}  // namespace

void WebSocketRedactor::feed(std::span<char> bytes) {
  while (!bytes.empty()) {
    if (left_ == 0) {
      on_head_byte(take_byte(bytes));
      continue;
    }
    const std::span<char> part = take_front(bytes, left_);
    if (const bool is_control = (head_[0] & 0x08) != 0; !is_control && message_ != nullptr) {
      apply_mask(part);
      message_->feed(part);
      apply_mask(part);
    }
    done_ += part.size();
    if (left_ == 0) head_.clear();
  }
}

void WebSocketRedactor::on_head_byte(std::uint8_t byte) {
  head_.push_back(static_cast<char>(byte));
  if (head_.size() < 2) return;
  const unsigned short_length = static_cast<std::uint8_t>(head_[1]) & 0x7fU;
  const std::size_t length_bytes = short_length == 127 ? 8 : short_length == 126 ? 2 : 0;
  if (head_.size() == 2 + length_bytes && (head_[1] & 0x80) == 0) head_.append(4, '\0');  // no mask
  if (head_.size() < 2 + length_bytes + 4) return;
  left_ = length_bytes == 0 ? short_length : 0;
  for (std::size_t i = 0; i < length_bytes; ++i) left_ = left_ << 8U | static_cast<std::uint8_t>(head_[2 + i]);
  done_ = 0;
  if (const int opcode = head_[0] & 0x0f; opcode == 1 || opcode == 2) message_ = redaction_.open_body({});
  if (left_ == 0) head_.clear();
}

void WebSocketRedactor::apply_mask(std::span<char> part) const {
  for (std::size_t i = 0; i < part.size(); ++i) part[i] ^= head_[head_.size() - 4 + (done_ + i) % 4];
}

void Http1Redactor::feed(std::span<char> bytes) {
  while (!bytes.empty()) {
    if (stage_ == Stage::request_line && line_.empty()) {
      // No frame begins with a letter, so the client shows whether the member has agreed to the upgrade. Other bytes here are a body
      // that is longer than it said.
      const char first = bytes.front();
      const bool is_request = (first >= 'A' && first <= 'Z') || (first >= 'a' && first <= 'z') || first == '\r' || first == '\n';
      if (!is_request) stage_ = wants_upgrade_ ? Stage::socket : Stage::lost;
    }
    if (stage_ == Stage::socket) return socket_.feed(bytes);
    if (stage_ == Stage::lost) return placeholder_.fill(Fill::plain, bytes);
    if (stage_ == Stage::body || stage_ == Stage::chunk) {
      const std::span<char> part = take_front(bytes, left_);
      if (body_ != nullptr) body_->feed(part);
      if (left_ == 0) stage_ = stage_ == Stage::body ? Stage::request_line : Stage::chunk_size;
    } else {
      on_letter(bytes.front());
      take_byte(bytes);
    }
  }
}

void Http1Redactor::on_letter(char& letter) {
  if (letter == '\n') return on_line();
  if (letter == '\r' || (line_.empty() && (letter == ' ' || letter == '\t'))) return;
  if (letter == ':' && name_.empty() && (stage_ == Stage::headers || stage_ == Stage::trailers)) {
    name_ = base::lower(line_.substr(0, line_.find(' ')));
    return line_.clear();
  }
  if (stage_ == Stage::request_line) query_.feed({&letter, 1}, placeholder_);
  if (redaction_.is_secret_header(name_) && !is_kept(letter)) placeholder_.fill(Fill::plain, letter);
  if (letter == ';' && name_ == "cookie") line_.clear();
  else if (line_.size() < kLineKeptMax) line_.push_back(letter);
}

// The gateway finds a token by these parts of a secret header (gateway/web_socket_call.cc).
bool Http1Redactor::is_kept(char letter) const {
  if (letter == ' ' || letter == ';') return true;
  const std::string_view before_token = name_ == "cookie" ? "token=" : name_ == "sec-websocket-protocol" ? "Bearer," : "";
  return before_token.starts_with(line_) && before_token.substr(line_.size()).starts_with(letter);
}

void Http1Redactor::on_line() {
  const bool is_empty = line_.empty() && name_.empty();
  if (stage_ == Stage::request_line && !is_empty) {
    stage_ = Stage::headers;
    is_chunked_ = wants_upgrade_ = false;
    query_ = {};
    body_ = redaction_.open_body({});
  } else if (stage_ == Stage::headers) {
    if (is_empty) stage_ = is_chunked_ ? Stage::chunk_size : Stage::body;
    else on_header();
  } else if (stage_ == Stage::chunk_size && !is_empty) {
    const std::optional<std::uint64_t> size = base::leading_number<std::uint64_t>(line_, 16);
    if (size) left_ = *size;
    stage_ = !size ? Stage::lost : left_ == 0 ? Stage::trailers : Stage::chunk;
  } else if (stage_ == Stage::trailers && is_empty) {
    stage_ = Stage::request_line;
  }
  name_.clear();
  line_.clear();
}

void Http1Redactor::on_header() {
  if (name_ == "transfer-encoding") is_chunked_ = true;
  if (name_ == "upgrade") wants_upgrade_ = true;
  if (name_ == "content-length") left_ = base::leading_number<std::uint64_t>(line_).value_or(UINT64_MAX);
}

}  // namespace node::redaction
