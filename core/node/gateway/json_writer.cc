#include "core/node/gateway/json_writer.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "core/base/proto_wire.h"
#include "core/base/text.h"
#include "core/base/utf8.h"
#include "core/rpc/base64.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::EnumValueDescriptor;
using google::protobuf::FieldDescriptor;

template <typename Int>
void append_number(std::string& out, Int number) {
  char digits[24];
  const std::to_chars_result end = std::to_chars(std::begin(digits), std::end(digits), number);
  out.append(digits, end.ptr);
}
// Appends a 64-bit integer in quotes, because the numbers of some languages have fewer bits.
template <typename Int>
void append_long(std::string& out, Int number) {
  out.push_back('"');
  append_number(out, number);
  out.push_back('"');
}

void append_enum(std::string& out, const FieldDescriptor& field, int number) {
  const EnumValueDescriptor* const value = field.enum_type()->FindValueByNumber(number);
  if (value == nullptr) return append_number(out, number);
  out.append("\"").append(value->name()).append("\"");
}

void append_scalar(std::string& out, const FieldDescriptor& field, std::uint64_t value) {
  const FieldDescriptor::Type type = field.type();
  if (type == FieldDescriptor::TYPE_INT64) return append_long(out, static_cast<std::int64_t>(value));
  if (type == FieldDescriptor::TYPE_UINT64) return append_long(out, value);
  if (type == FieldDescriptor::TYPE_UINT32) return append_number(out, static_cast<std::uint32_t>(value));
  if (type == FieldDescriptor::TYPE_ENUM) return append_enum(out, field, static_cast<int>(value));
  if (type != FieldDescriptor::TYPE_BOOL) return append_number(out, static_cast<std::int32_t>(value));
  out.append(value != 0 ? "true" : "false");
}

void append_json_characters(std::string& out, std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view kNames = "\"\\bfnrt";
  for (const char c : base::to_valid_utf8(text)) {
    if (const std::size_t at = kEscaped.find(c); at != std::string_view::npos) {
      out.append({'\\', kNames[at]});
    } else if (static_cast<unsigned char>(c) < 0x20) {
      out.append("\\u00").append(base::to_hex({&c, 1}));
    } else {
      out.push_back(c);
    }
  }
}

bool continues_character(std::string_view text) { return !text.empty() && (static_cast<unsigned char>(text.front()) & 0xC0U) == 0x80U; }

}  // namespace

void append_json_text(std::string& out, std::string_view text) {
  out.push_back('"');
  append_json_characters(out, text);
  out.push_back('"');
}

JsonWriter::JsonWriter(const google::protobuf::Descriptor& type, std::span<const std::string> parts) : parts_(parts) {
  std::size_t size = 0;
  for (const std::string& part : parts) size += part.size();
  levels_.push_back({&type, size});
}

std::size_t JsonWriter::measure(std::size_t size) {
  std::string out;
  std::size_t skipped = 0;
  run(out, size, &skipped);
  return out.size() + skipped;
}

void JsonWriter::run(std::string& out, std::size_t size, std::size_t* skipped) {
  const std::size_t end = out.size() + std::min(size, out.max_size() - out.size());
  if (!std::exchange(has_begun_, true)) out.push_back('{');
  while (!levels_.empty() && out.size() < end) {
    const Level& level = levels_.back();
    if (string_left_ > 0) {
      write_string(out, end - out.size(), skipped);
    } else if (position_ < level.end) {
      write_field(out);
    } else {
      out.append(level.last != nullptr && level.last->is_repeated() ? "]}" : "}");
      levels_.pop_back();
    }
  }
}

// Writes the next field. If that is a string or a message, it writes only the beginning.
void JsonWriter::write_field(std::string& out) {
  const Level& level = levels_.back();
  const std::uint64_t tag = take_varint();
  std::uint64_t value = take_varint();
  const std::size_t left = level.end - std::min(level.end, position_);
  const bool is_sized = tag % 8 == base::wire::kBytes;
  if (!is_sized && tag % 8 != base::wire::kVarint) return consume_bytes(left, nullptr);
  if (is_sized) value = std::min<std::uint64_t>(value, left);

  const FieldDescriptor* const field = level.type->FindFieldByNumber(static_cast<int>(tag / 8));
  const bool is_message = field != nullptr && field->type() == FieldDescriptor::TYPE_MESSAGE;
  if (field == nullptr || is_sized != (is_message || field->cpp_type() == FieldDescriptor::CPPTYPE_STRING))
    return consume_bytes(is_sized ? value : 0, nullptr);
  if (value == 0 && !field->is_repeated() && !field->has_presence()) return;  // the default

  write_name(out, *field);
  if (!is_sized) return append_scalar(out, *field, value);
  if (is_message) {
    out.push_back('{');
    levels_.push_back({field->message_type(), position_ + value});
  } else {
    out.append(value == 0 ? "\"\"" : "\"");
    string_left_ = value;
  }
}

void JsonWriter::write_name(std::string& out, const FieldDescriptor& field) {
  const FieldDescriptor* const last = std::exchange(levels_.back().last, &field);
  if (last == &field && field.is_repeated()) return out.push_back(',');
  if (last != nullptr) out.append(last->is_repeated() ? "]," : ",");
  out.append("\"").append(field.name()).append(field.is_repeated() ? "\":[" : "\":");
}

// A piece ends between two groups of base64, or between two characters.
void JsonWriter::write_string(std::string& out, std::size_t size, std::size_t* skipped) {
  const bool is_bytes = levels_.back().last->type() == FieldDescriptor::TYPE_BYTES;
  std::string piece;
  if (is_bytes && skipped != nullptr) {
    *skipped += (string_left_ + 2) / 3 * 4;
    consume_bytes(std::exchange(string_left_, 0), nullptr);
  } else if (is_bytes) {
    consume_bytes(std::min(string_left_, (size / 4 + 1) * 3), &piece);
    out.append(rpc::base64_encode(piece)).append((3 - piece.size() % 3) % 3, '=');
  } else {
    consume_bytes(std::min(string_left_, size / 6 + 1), &piece);  // an escape has up to six bytes
    for (int more = 0; more < 3 && piece.size() < string_left_ && continues_character(front()); ++more) consume_bytes(1, &piece);
    append_json_characters(out, piece);
  }
  string_left_ -= piece.size();
  if (string_left_ == 0) out.push_back('"');
}

// The next bytes, as many as lie together; empty only at the end of the message.
std::string_view JsonWriter::front() {
  for (; part_ < parts_.size(); ++part_, offset_ = 0) {
    if (offset_ < parts_[part_].size()) return std::string_view(parts_[part_]).substr(offset_);
  }
  return {};
}

// Requires: so many are left.
void JsonWriter::consume_bytes(std::size_t size, std::string* into) {
  position_ += size;
  while (size > 0) {
    const std::string_view bytes = front().substr(0, size);
    if (into != nullptr) into->append(bytes);
    offset_ += bytes.size();
    size -= bytes.size();
  }
}

std::uint64_t JsonWriter::take_varint() {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const std::string_view bytes = front();
    if (bytes.empty()) break;
    ++offset_;
    ++position_;
    const auto byte = static_cast<std::uint8_t>(bytes.front());
    value |= static_cast<std::uint64_t>(byte & 0x7FU) << shift;
    if (byte < 0x80U) break;
  }
  return value;
}

}  // namespace node
