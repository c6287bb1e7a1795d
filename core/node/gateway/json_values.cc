#include "core/node/gateway/json_values.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <concepts>
#include <cstddef>
#include <vector>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/node/gateway/json_mask.h"
#include "core/node/gateway/json_string.h"
#include "core/node/gateway/json_time.h"

namespace node::inline lockstep_internal {
namespace {

using base::wire::WireField;
using base::wire::WireType;
using google::protobuf::FieldDescriptor;

// Integers of 64 bits are in quotes, because the numbers of some languages have fewer bits.
template <std::integral Integer>
void append_integer(std::string& out, Integer number, bool is_key) {
  const bool has_quotes = is_key || sizeof number == 8;
  std::array<char, 24> text{'"'};
  char* end = std::to_chars(text.data() + (has_quotes ? 1 : 0), text.data() + text.size() - 1, number).ptr;
  if (has_quotes) *end++ = '"';
  out.append(text.data(), static_cast<std::size_t>(end - text.data()));
}

// It has the fewest digits that give the same number again.
template <std::floating_point Real>
void append_real(std::string& out, Real number) {
  if (std::isnan(number)) return static_cast<void>(out.append(R"("NaN")"));
  if (std::isinf(number)) return static_cast<void>(out.append(number > 0 ? R"("Infinity")" : R"("-Infinity")"));
  if (number == 0 && std::signbit(number)) return static_cast<void>(out.append("-0.0"));  // parsers take -0 for an integer
  const auto magnitude = static_cast<double>(std::abs(number));
  const bool has_exponent = magnitude >= (std::same_as<Real, float> ? 1e9 : 1e15) || (magnitude > 0 && magnitude < 1e-5);
  std::array<char, 40> text{};
  const std::chars_format format = has_exponent ? std::chars_format::scientific : std::chars_format::fixed;
  char* end = std::to_chars(text.data(), text.data() + text.size(), number, format).ptr;
  if (std::same_as<Real, float> && has_exponent) {
    // Most parsers read a double first, and so round twice.
    const double parsed = base::parse_number<double>({text.data(), end}).value_or(0);
    if (static_cast<Real>(parsed) != number) end = std::to_chars(text.data(), text.data() + text.size(), number, format, 8).ptr;
  }
  out.append(text.data(), end);
}

void append_enum(std::string& out, const google::protobuf::EnumDescriptor& type, std::int32_t number) {
  if (type.full_name() == "google.protobuf.NullValue") return static_cast<void>(out.append("null"));
  const google::protobuf::EnumValueDescriptor* const value = type.FindValueByNumber(number);
  if (value == nullptr) return append_integer(out, number, false);
  out.append(1, '"').append(value->name()).push_back('"');
}

std::uint64_t without_zigzag(std::uint64_t bits) { return (bits >> 1U) ^ (0 - (bits & 1U)); }

std::string append_time(std::string& out, bool is_date, std::string_view bytes) {
  JsonTime time;
  for (WireField wire; take_field(bytes, wire);) {
    if (wire.type != WireType::varint) continue;
    static_cast<void>(base::take_varint(wire.whole));  // the tag
    const std::uint64_t number = base::take_varint(wire.whole).value_or(0);
    if (wire.number == 1) time.seconds = static_cast<std::int64_t>(number);
    if (wire.number == 2) time.nanos = static_cast<std::int32_t>(number);
  }
  if (!(is_date ? is_json_date(time) : is_json_duration(time))) {
    return " has " + std::to_string(time.seconds) + " seconds and " + std::to_string(time.nanos) + " nanos, which is not " +
           (is_date ? "a valid date of the years 1 to 9999" : "a valid duration of up to 10 000 years");
  }
  is_date ? append_json_date(out, time) : append_json_duration(out, time);
  return {};
}

std::string append_mask(std::string& out, std::string_view bytes) {
  std::string text;
  std::vector<std::string> paths;
  for (WireField wire; take_field(bytes, wire);) {
    if (wire.type != WireType::bytes || wire.number != 1) continue;
    paths.emplace_back(wire.contents);
    for (const char c : wire.contents) {
      if (text.ends_with('_') && c >= 'a' && c <= 'z') text.back() = static_cast<char>(c - 'a' + 'A');
      else text.push_back(c);
    }
    text.push_back(',');
  }
  if (!text.empty()) text.pop_back();
  out.push_back('"');
  const bool is_valid = append_json_characters(out, text, JsonEscapes::also_markup);
  out.push_back('"');
  if (!is_valid) return ".paths is not UTF-8";
  return parse_json_mask(text) == paths ? "" : " has a path that JSON cannot express, such as one with a capital or a comma";
}

}  // namespace

void append_scalar_json(std::string& out, const JsonField& field, std::uint64_t bits) {
  const auto low_bits = static_cast<std::uint32_t>(bits);
  switch (field.type) {
    case FieldDescriptor::TYPE_INT32:
    case FieldDescriptor::TYPE_SFIXED32: return append_integer(out, static_cast<std::int32_t>(low_bits), field.is_key);
    case FieldDescriptor::TYPE_SINT32: return append_integer(out, static_cast<std::int32_t>(without_zigzag(low_bits)), field.is_key);
    case FieldDescriptor::TYPE_UINT32:
    case FieldDescriptor::TYPE_FIXED32: return append_integer(out, low_bits, field.is_key);
    case FieldDescriptor::TYPE_INT64:
    case FieldDescriptor::TYPE_SFIXED64: return append_integer(out, static_cast<std::int64_t>(bits), field.is_key);
    case FieldDescriptor::TYPE_SINT64: return append_integer(out, static_cast<std::int64_t>(without_zigzag(bits)), field.is_key);
    case FieldDescriptor::TYPE_UINT64:
    case FieldDescriptor::TYPE_FIXED64: return append_integer(out, bits, field.is_key);
    case FieldDescriptor::TYPE_FLOAT: return append_real(out, std::bit_cast<float>(low_bits));
    case FieldDescriptor::TYPE_DOUBLE: return append_real(out, std::bit_cast<double>(bits));
    case FieldDescriptor::TYPE_ENUM: return append_enum(out, *field.descriptor->enum_type(), static_cast<std::int32_t>(low_bits));
    case FieldDescriptor::TYPE_BOOL:
      if (field.is_key) return append_json_text(out, bits != 0 ? "true" : "false");
      return static_cast<void>(out.append(bits != 0 ? "true" : "false"));
    case FieldDescriptor::TYPE_STRING:
    case FieldDescriptor::TYPE_BYTES:
    case FieldDescriptor::TYPE_GROUP:
    case FieldDescriptor::TYPE_MESSAGE: break;
  }
  ASSERT(field.is_scalar);
}

std::string append_text_form_json(std::string& out, JsonType::Form form, std::string_view bytes) {
  return form == JsonType::Form::mask ? append_mask(out, bytes) : append_time(out, form == JsonType::Form::date, bytes);
}

}  // namespace node
