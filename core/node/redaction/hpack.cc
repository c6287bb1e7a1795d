#include "core/node/redaction/hpack.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/rpc/http_syntax.h"

namespace node::redaction::inline lockstep_internal {

namespace {

constexpr std::size_t kKnownMax = 32;
constexpr std::size_t kRepeatableBytesMax = 256;
constexpr std::uint64_t kStaticCount = 61;
constexpr std::uint64_t kKilobytesPerDecoding = 2;  // 400 ns; 256 KiB of names that all differ took 11 ms

// A string literal, as the value of the only field of a block. Empty: it cannot be decoded.
std::string decoded_literal(std::string_view literal) {
  const std::string block = '\x01' + std::string(literal);
  nghttp2_hd_inflater* inflater = nullptr;
  const int made = nghttp2_hd_inflate_new(&inflater);
  ASSERT(made == 0);
  nghttp2_nv field{};
  int flags = 0;
  const ssize_t used =
      nghttp2_hd_inflate_hd2(inflater, &field, &flags, reinterpret_cast<const std::uint8_t*>(block.data()), block.size(), 1);
  std::string text;
  if (used >= 0 && (flags & NGHTTP2_HD_INFLATE_EMIT) != 0) text.assign(reinterpret_cast<const char*>(field.value), field.valuelen);
  nghttp2_hd_inflate_del(inflater);
  return text;
}

}  // namespace

// RFC 7541, appendix A: 4 and 5 are paths; 23, 32 and 49 authorization, cookie and proxy-authorization.
inline HeaderRedactor::Field HeaderRedactor::at(std::uint64_t index) const {
  if (index > kStaticCount) return table_[(added_ - (index - kStaticCount)) % kTableMax];
  if (index == 4 || index == 5) return {Name::path};
  return {index == 23 || index == 32 || index == 49 ? Name::secret : Name::other};
}

// Nearly all fields are one byte: an index.
inline std::span<char> HeaderRedactor::behind_indexed_fields(std::span<char> bytes) {
  std::size_t count = 0;
  for (; count < bytes.size(); ++count) {
    const unsigned index = static_cast<std::uint8_t>(bytes[count]) - 0x80U;
    if (index >= 0x7fU) break;
    if (index > kStaticCount && at(index).name == Name::path) body_ = at(index).body;
  }
  return bytes.subspan(count);
}

void HeaderRedactor::feed(std::span<char> bytes) {
  const std::string_view text(bytes.data(), bytes.size());
  is_repeatable_ = stage_ == Stage::field && !body_ && text.size() <= kRepeatableBytesMax;
  if (is_repeatable_ && text == last_.bytes) {
    body_ = last_.body;
    return;
  }
  walk(bytes);
  if (!is_repeatable_ || stage_ != Stage::field) return;
  last_.bytes = text;
  last_.body = body_;
}

void HeaderRedactor::walk(std::span<char> bytes) {
  while (!bytes.empty()) {
    if (stage_ == Stage::field) {
      bytes = behind_indexed_fields(bytes);
      if (!bytes.empty()) on_field(take_byte(bytes));
      continue;
    }
    const bool is_secret = !is_at_name_ && field_.name == Name::secret;
    if (stage_ == Stage::string_head) {
      if (is_secret) bytes.front() &= 0x7f;
      is_repeatable_ = is_repeatable_ && !is_secret;
      text_[0] = bytes.front();
      text_size_ = 1;
      begin_number(Number::length, take_byte(bytes), 0x7fU);
    } else if (stage_ == Stage::number) {
      const std::uint8_t byte = take_byte(bytes);
      number_ += std::uint64_t{byte & 0x7fU} << shift_;
      shift_ = std::min(shift_ + 7, 56U);
      if (byte < 0x80U) on_number();
    } else {
      const std::span<char> part = take_front(bytes, number_);
      if (is_secret) placeholder_.fill(Fill::plain, part);
      if (!is_at_name_ && field_.name == Name::path) redact_path(part);
      if ((is_at_name_ || field_.name == Name::path) && part.size() <= text_.size() - text_size_) {
        std::ranges::copy(part, text_.data() + text_size_);
        text_size_ += part.size();
      }
      if (number_ == 0) on_string();
    }
  }
}

void HeaderRedactor::redact_path(std::span<char> part) {
  const bool is_huffman = (static_cast<std::uint8_t>(text_[0]) & 0x80U) != 0;
  is_huffman ? query_.feed_huffman(part, number_, placeholder_) : query_.feed(part, placeholder_);
  is_repeatable_ = is_repeatable_ && !query_.has_query();
  if (number_ == 0) query_ = {};
}

// Handles the first byte of a header field (RFC 7541 §6).
inline void HeaderRedactor::on_field(std::uint8_t byte) {
  is_to_add_ = byte >= 0x40U;
  if (byte >= 0x80U) begin_number(Number::index, byte, 0x7fU);
  else if (byte >= 0x40U) begin_number(Number::name_index, byte, 0x3fU);
  else if (byte >= 0x20U) begin_number(Number::table_size, byte, 0x1fU);
  else begin_number(Number::name_index, byte, 0x0fU);
}

void HeaderRedactor::begin_number(Number what, std::uint8_t byte, unsigned mask) {
  reading_ = what;
  number_ = byte & mask;
  shift_ = 0;
  stage_ = Stage::number;
  if (number_ < mask) on_number();
}

void HeaderRedactor::on_number() {
  stage_ = Stage::field;
  switch (reading_) {
    case Number::index:
      if (const Field field = at(number_); field.name == Name::path) body_ = field.body;
      return;
    case Number::table_size: return;
    case Number::name_index:
      field_ = at(number_);
      is_at_name_ = number_ == 0;
      stage_ = Stage::string_head;
      return;
    case Number::length:
      stage_ = Stage::string;
      if (number_ == 0) on_string();
      return;
  }
}

void HeaderRedactor::on_string() {
  if (std::exchange(is_at_name_, false)) {
    constexpr std::size_t kShortestThatMatters = 5;  // `token` and `:path`, coded, with their lengths
    field_.name = (static_cast<std::uint8_t>(text_[0]) & 0x7fU) + 1U < kShortestThatMatters ? Name::other : meaning_of_text().name;
    stage_ = Stage::string_head;
    return;
  }
  if (field_.name == Name::path) body_ = field_.body = meaning_of_text().body;
  stage_ = Stage::field;
  if (!is_to_add_) return;
  table_[added_++ % kTableMax] = field_;
  last_ = {};
  is_repeatable_ = false;
}

// Classifies the collected text both as a header name and as a path.
HeaderRedactor::Field HeaderRedactor::meaning_of_text() {
  const std::string_view coded(text_.data(), text_size_);
  for (const auto& known : known_) {
    if (known.first == coded) return known.second;
  }
  placeholder_.owe(kKilobytesPerDecoding);
  const std::string text = decoded_literal(coded);
  const Name name = text == ":path"                                                  ? Name::path
                    : text.empty() || redaction_.is_secret_header(base::lower(text)) ? Name::secret
                                                                                     : Name::other;
  if (known_.size() == kKnownMax) known_.clear();
  return known_.emplace_back(coded, Field{name, redaction_.body_of(text)}).second;
}

}  // namespace node::redaction
