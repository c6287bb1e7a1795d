#include "core/node/gateway/json_scalar.h"

#include <google/protobuf/stubs/common.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>

#include "core/base/codec.h"
#include "core/base/proto_wire.h"
#include "core/node/gateway/json_number.h"
#include "core/rpc/base64.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::internal::WireFormatLite;

// These functions return the bits of a value that the wire format has as a number, or what the text must look like.
using ScalarBits = std::expected<std::uint64_t, std::string>;

template <typename Int>
ScalarBits integer_bits(std::string_view text) {
  if (const std::optional<Int> number = exact_integer_of<Int>(text)) return static_cast<std::uint64_t>(*number);
  const std::string range = std::to_string(std::numeric_limits<Int>::min()) + " to " + std::to_string(std::numeric_limits<Int>::max());
  return std::unexpected("an integer from " + range + (sizeof(Int) == 8 ? ", in plain digits if it has more than 15" : ""));
}

std::optional<double> named_or_finite_real(std::string_view text) {
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text == "Infinity") return std::numeric_limits<double>::infinity();
  if (text == "-Infinity") return -std::numeric_limits<double>::infinity();
  return real_of(text);
}

ScalarBits real_bits(std::string_view text, bool is_float) {
  constexpr double kFloatOverflow = 0x1.ffffffp127;  // the lowest number that is rounded to infinity
  constexpr double kFloatMax = std::numeric_limits<float>::max();
  const std::optional<double> number = named_or_finite_real(text);
  if (number && !is_float) return std::bit_cast<std::uint64_t>(*number);
  if (number && !std::isfinite(*number)) return std::bit_cast<std::uint32_t>(static_cast<float>(*number));
  if (number && std::abs(*number) < kFloatOverflow)
    return std::bit_cast<std::uint32_t>(static_cast<float>(std::clamp(*number, -kFloatMax, kFloatMax)));
  return std::unexpected(std::string("a number in the range of a ") + (is_float ? "float" : "double") +
                         R"(, "NaN", "Infinity" or "-Infinity")");
}

ScalarBits boolean_bits(std::string_view text) {
  if (text == "true") return 1;
  if (text == "false") return 0;
  return std::unexpected<std::string>("true or false");
}

ScalarBits enum_bits(const FieldDescriptor& field, std::string_view text) {
  const google::protobuf::EnumDescriptor& type = *field.enum_type();
  if (const auto* const named = type.FindValueByName(std::string(text))) return static_cast<std::uint64_t>(named->number());
  const std::optional<std::int32_t> number = exact_integer_of<std::int32_t>(text);
  const bool is_open = !has_closed_enum(field) && type.full_name() != "google.protobuf.NullValue";  // each of those is printed as null
  if (number && (is_open || type.FindValueByNumber(*number) != nullptr)) return static_cast<std::uint64_t>(*number);
  return std::unexpected("a value of " + std::string(type.full_name()) + ", such as \"" + std::string(type.value(0)->name()) + "\"");
}

ScalarBits scalar_bits(const FieldDescriptor& field, std::string_view text) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32: return integer_bits<std::int32_t>(text);
    case FieldDescriptor::CPPTYPE_INT64: return integer_bits<std::int64_t>(text);
    case FieldDescriptor::CPPTYPE_UINT32: return integer_bits<std::uint32_t>(text);
    case FieldDescriptor::CPPTYPE_UINT64: return integer_bits<std::uint64_t>(text);
    case FieldDescriptor::CPPTYPE_DOUBLE: return real_bits(text, false);
    case FieldDescriptor::CPPTYPE_FLOAT: return real_bits(text, true);
    case FieldDescriptor::CPPTYPE_BOOL: return boolean_bits(text);
    case FieldDescriptor::CPPTYPE_ENUM: return enum_bits(field, text);
    case FieldDescriptor::CPPTYPE_STRING:
    case FieldDescriptor::CPPTYPE_MESSAGE: break;
  }
  return std::unexpected<std::string>("a string");
}

void append_scalar_bits(std::string& out, const FieldDescriptor& field, std::uint64_t bits) {
  const WireFormatLite::WireType type = WireFormatLite::WireTypeForFieldType(static_cast<WireFormatLite::FieldType>(field.type()));
  base::append_varint(out, WireFormatLite::MakeTag(field.number(), type));
  if (field.type() == FieldDescriptor::TYPE_SINT32 || field.type() == FieldDescriptor::TYPE_SINT64)
    bits = WireFormatLite::ZigZagEncode64(static_cast<std::int64_t>(bits));
  if (type == WireFormatLite::WIRETYPE_FIXED32) base::ByteWriter(out).u32(static_cast<std::uint32_t>(bits));
  else if (type == WireFormatLite::WIRETYPE_FIXED64) base::ByteWriter(out).u64(bits);
  else base::append_varint(out, bits);
}

// The alphabet may be the standard one or that for URLs, and the padding is optional.
std::optional<std::string> decode_any_base64(std::string text) {
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  return rpc::base64_decode(text);
}

std::unexpected<base::Error> unexpected_scalar(const std::string& expected, const std::string& found) {
  return base::fail(base::Code::invalid, "expected " + expected + ", but found " + found);
}

}  // namespace

bool has_closed_enum(const FieldDescriptor& field) {
#if GOOGLE_PROTOBUF_VERSION < 4023000
  return field.file()->syntax() == google::protobuf::FileDescriptor::SYNTAX_PROTO2;
#else
  return field.legacy_enum_field_treated_as_closed();
#endif
}

base::Status append_json_scalar(std::string& out, const FieldDescriptor& field, const JsonValue& value) {
  if (value.is_string()) {
    const base::Result<std::string> text = value.string();
    return text ? append_quoted_scalar(out, field, *text) : base::fail(text.error());
  }
  const bool fits = field.cpp_type() == FieldDescriptor::CPPTYPE_BOOL ? value.is_boolean() : value.is_number();
  const ScalarBits bits = scalar_bits(field, fits ? value.text() : std::string_view());  // no type accepts the empty text
  if (!bits) return unexpected_scalar(bits.error(), value.excerpt());
  append_scalar_bits(out, field, *bits);
  return {};
}

base::Status append_quoted_scalar(std::string& out, const FieldDescriptor& field, std::string_view text) {
  const auto number = static_cast<std::uint32_t>(field.number());
  if (field.type() == FieldDescriptor::TYPE_STRING) {
    base::wire::append_message(out, number, text);
  } else if (field.type() == FieldDescriptor::TYPE_BYTES) {
    const std::optional<std::string> bytes = decode_any_base64(std::string(text));
    if (!bytes) return unexpected_scalar("base64", '"' + json_excerpt(text) + '"');
    base::wire::append_message(out, number, *bytes);
  } else {
    const ScalarBits bits = scalar_bits(field, text);
    if (!bits) return unexpected_scalar(bits.error(), '"' + json_excerpt(text) + '"');
    append_scalar_bits(out, field, *bits);
  }
  return {};
}

}  // namespace node
