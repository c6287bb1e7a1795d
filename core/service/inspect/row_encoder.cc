#include "core/service/inspect/row_encoder.h"

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/node/gateway/json_number.h"
#include "core/node/gateway/standard_json.h"
#include "core/rpc/base64.h"
#include "core/service/canonical_any.h"
#include "core/service/inspect/datum.h"

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::Encoding;
using node::JsonValue;

std::unexpected<base::Error> misfit(const Shape& shape, const JsonValue& json) {
  return base::fail(base::Code::invalid, json.excerpt() + " is out of range, or does not look like " + json_example(shape));
}

template <typename Integer>
std::optional<std::uint64_t> integer_in(std::string_view text) {
  const std::optional<Integer> number = node::exact_integer_of<Integer>(text);
  return number ? std::optional(static_cast<std::uint64_t>(*number)) : std::nullopt;
}

// An enumeration or a time is stored in 64 bits, but a handler reads it into the integer that its `number_type` ends with.
bool fits_type(const Shape& shape, std::uint64_t number) {
  const std::string_view integer = std::string_view(shape.number_type).substr(shape.number_type.find(':') + 1);
  const std::uint64_t bits = integer_in<unsigned>(integer.substr(integer.find('t') + 1)).value_or(1);  // `bool` has no width
  return is_in_range({.kind = Shape::Kind::integer, .is_signed = integer.starts_with("int"), .bits = static_cast<unsigned>(bits)}, number);
}

// Quotes are optional around anything that is stored as a number.
base::Result<std::uint64_t> number_in(const Shape& shape, const JsonValue& json) {
  const base::Result<std::string> text = json.unquoted();
  if (!text) return base::fail(text.error());
  std::optional<std::uint64_t> number;
  if (shape.kind == Shape::Kind::boolean) {
    if (*text == "true" || *text == "false") number = *text == "true" ? 1 : 0;
  } else if (shape.kind == Shape::Kind::duration || shape.kind == Shape::Kind::date) {
    const base::Result<std::int64_t> units = parse_time(shape, *text);
    if (!units) return base::fail(units.error());
    number = static_cast<std::uint64_t>(*units);
  } else if (const auto* const named = shape.enumerators != nullptr ? shape.enumerators->FindValueByName(*text) : nullptr) {
    number = static_cast<std::uint64_t>(named->number());
  } else {
    number = shape.is_signed ? integer_in<std::int64_t>(*text) : integer_in<std::uint64_t>(*text);
  }
  if (!number || !fits_type(shape, *number)) return misfit(shape, json);
  return *number;
}

base::Result<std::string> string_in(const Shape& shape, const JsonValue& json) {
  if (json.is_string()) return json.string();
  if (!json.is_object() || json.size() != 1 || json.begin().name().value_or("") != "base64") return misfit(shape, json);
  const base::Result<std::string> text = json.begin().string();
  const std::optional<std::string> bytes = text ? rpc::base64_decode(*text) : std::nullopt;
  if (!bytes) return base::fail(base::Code::invalid, json.begin().excerpt() + " is not base64");
  return *bytes;
}

// These return whether the JSON has all elements of the shape.
base::Result<bool> append_json_part(std::string& out, const Shape& shape, const JsonValue& json, bool is_last);

base::Result<bool> append_json_tuple(std::string& out, const Shape& shape, const JsonValue& json, bool is_last) {
  const std::size_t count = json.is_list() ? json.size() : 1;  // the first element needs no brackets
  if (count > shape.elements.size()) return misfit(shape, json);
  JsonValue element = json.is_list() ? json.begin() : json;
  for (std::size_t i = 0; i < count; ++i, ++element) {
    base::Result<bool> is_whole = append_json_part(out, shape.elements[i], element, is_last && i + 1 == shape.elements.size());
    if (!is_whole) return is_whole;
    // Only the last element given may be incomplete.
    if (!*is_whole) return i + 1 == count ? is_whole : misfit(shape, json);
  }
  return count == shape.elements.size();
}

base::Result<bool> append_json_part(std::string& out, const Shape& shape, const JsonValue& json, bool is_last) {
  if (shape.kind == Shape::Kind::tuple) return append_json_tuple(out, shape, json, is_last);
  if (shape.kind == Shape::Kind::string) {
    const base::Result<std::string> text = string_in(shape, json);
    if (!text) return base::fail(text.error());
    Encoding<std::string>::append(out, *text, is_last);
    return true;
  }
  const base::Result<std::uint64_t> number = number_in(shape, json);
  if (!number) return base::fail(number.error());
  lockstep::detail::append_number(out, shape.is_signed ? *number ^ Encoding<std::int64_t>::kSign : *number);
  return true;
}

}  // namespace

base::Result<std::string> encode_json(const Shape& shape, const JsonValue& json) {
  if (shape.kind == Shape::Kind::nothing) return base::fail(base::Code::invalid, "the rows of this table have none");
  if (shape.kind == Shape::Kind::message) {
    base::Result<std::string> bytes = node::from_standard_json(*shape.prototype->GetDescriptor(), json, node::JsonSource::edit_file);
    if (!bytes) return bytes;
    return with_canonical_any(*shape.prototype, *bytes);
  }
  const base::Result<KeyBeginning> encoded = encode_key_beginning(shape, json);
  if (!encoded) return base::fail(encoded.error());
  if (!encoded->is_whole) return misfit(shape, json);
  return encoded->bytes;
}

base::Result<KeyBeginning> encode_key_beginning(const Shape& shape, const JsonValue& json) {
  std::string bytes;
  const base::Result<bool> is_whole = append_json_part(bytes, shape, json, true);
  if (!is_whole) return base::fail(is_whole.error());
  return KeyBeginning{bytes, *is_whole};
}

std::string json_example(const Shape& shape) {
  if (shape.kind == Shape::Kind::string) return "\"text\"";
  if (shape.kind == Shape::Kind::boolean) return "true";
  if (shape.kind == Shape::Kind::duration) return "\"" + time_text({&shape, 90}) + "\"";
  if (shape.kind == Shape::Kind::date) return "\"1970-01-01T00:00:00Z\"";
  if (shape.enumerators != nullptr) return "\"" + std::string(shape.enumerators->value(0)->name()) + "\"";
  if (shape.kind != Shape::Kind::tuple) return "42";
  std::string text;
  for (const Shape& element : shape.elements) text.append(text.empty() ? "[" : ",").append(json_example(element));
  return text + "]";
}

}  // namespace service
