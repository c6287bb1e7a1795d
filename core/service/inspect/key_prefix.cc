#include "core/service/inspect/key_prefix.h"

#include <google/protobuf/descriptor.h>

#include <google/protobuf/message.h>
#include <charconv>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "core/node/gateway/standard_json.h"
#include "core/rpc/base64.h"
#include "core/service/inspect/datum.h"

namespace service::inline lockstep_internal {

namespace {

enum class Coverage : std::uint8_t { invalid, leading_elements, whole };

template <typename Integer>
std::optional<std::uint64_t> parse_digits(std::string_view text) {
  Integer number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

// Quotes are optional around anything that is stored as a number.
std::optional<std::uint64_t> number_in(const Shape& shape, const nlohmann::json& json) {
  if (!json.is_primitive()) return std::nullopt;
  const std::string text = json.is_string() ? json.get<std::string>() : json.dump();
  if (shape.kind == Shape::Kind::boolean) {
    if (text != "true" && text != "false") return std::nullopt;
    return text == "true" ? 1 : 0;
  }
  if (shape.kind == Shape::Kind::duration || shape.kind == Shape::Kind::date) {
    const std::optional<std::int64_t> units = parse_time(shape, text);
    if (units) return static_cast<std::uint64_t>(*units);
    // A time that is too far away for that form is written as its number of units.
    const std::optional<std::uint64_t> far = parse_digits<std::int64_t>(text);
    return far && time_text({&shape, *far}) == text ? far : std::nullopt;
  }
  if (const auto* const value = shape.enumerators != nullptr ? shape.enumerators->FindValueByName(text) : nullptr) {
    return static_cast<std::uint64_t>(value->number());
  }
  return shape.is_signed ? parse_digits<std::int64_t>(text) : parse_digits<std::uint64_t>(text);
}

// An enumeration or a time is stored in 64 bits, but a handler reads it into the integer that its `number_type` ends with.
bool fits_type(const Shape& shape, std::uint64_t number) {
  const std::string_view integer = std::string_view(shape.number_type).substr(shape.number_type.find(':') + 1);
  const std::uint64_t bits = parse_digits<unsigned>(integer.substr(integer.find('t') + 1)).value_or(1);  // `bool` has no width
  return is_in_range({.kind = Shape::Kind::integer, .is_signed = integer.starts_with("int"), .bits = static_cast<unsigned>(bits)}, number);
}

// The converter writes default values into an Any, which a handler's PackFrom() does not.
void repack_any(google::protobuf::Message& message) {
  const google::protobuf::Reflection& access = *message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  if (message.GetDescriptor()->full_name() == "google.protobuf.Any" && fields.size() == 2) {
    const std::string url = access.GetString(message, fields[0]);
    const auto* const type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(url.substr(url.rfind('/') + 1));
    if (type == nullptr) return;
    const std::unique_ptr<google::protobuf::Message> inner(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
    if (!inner->ParseFromString(access.GetString(message, fields[1]))) return;
    repack_any(*inner);
    return access.SetString(&message, fields[1], lockstep::detail::encode(*inner));
  }
  for (const google::protobuf::FieldDescriptor* const field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) repack_any(*access.MutableMessage(&message, field));
    for (int i = 0; field->is_repeated() && i < access.FieldSize(message, field); ++i)
      repack_any(*access.MutableRepeatedMessage(&message, field, i));
  }
}

std::optional<std::string> string_in(const nlohmann::json& json) {
  if (json.is_string()) return json.get<std::string>();
  const auto encoded = json.find("base64");
  if (encoded == json.end() || !encoded->is_string()) return std::nullopt;
  return rpc::base64_decode(encoded->get<std::string>());
}

Coverage append_key_part(std::string& out, const Shape& shape, const nlohmann::json& json, bool is_last) {
  using lockstep::detail::Encoding;
  if (shape.kind == Shape::Kind::string) {
    const std::optional<std::string> text = string_in(json);
    if (text) Encoding<std::string>::append(out, *text, is_last);
    return text ? Coverage::whole : Coverage::invalid;
  }
  if (shape.kind != Shape::Kind::tuple) {
    const std::optional<std::uint64_t> number = number_in(shape, json);
    if (!number || !fits_type(shape, *number)) return Coverage::invalid;
    lockstep::detail::append_number(out, shape.is_signed ? *number ^ Encoding<std::int64_t>::kSign : *number);
    return Coverage::whole;
  }
  const std::size_t count = json.is_array() ? json.size() : 1;
  if (count > shape.elements.size()) return Coverage::invalid;
  for (std::size_t i = 0; i < count; ++i) {
    const Coverage part =
        append_key_part(out, shape.elements[i], json.is_array() ? json[i] : json, is_last && i + 1 == shape.elements.size());
    // Only the last element given may be incomplete.
    if (part != Coverage::whole) return i + 1 == count ? part : Coverage::invalid;
  }
  return count == shape.elements.size() ? Coverage::whole : Coverage::leading_elements;
}

std::string example_of(const Shape& shape) {
  if (shape.kind == Shape::Kind::string) return "\"text\"";
  if (shape.kind == Shape::Kind::boolean) return "true";
  if (shape.kind == Shape::Kind::duration) return "\"" + time_text({&shape, 90}) + "\"";
  if (shape.kind == Shape::Kind::date) return "\"1970-01-01T00:00:00Z\"";
  if (shape.enumerators != nullptr) return "\"" + std::string(shape.enumerators->value(0)->name()) + "\"";
  if (shape.kind != Shape::Kind::tuple) return "42";
  std::string text;
  for (const Shape& element : shape.elements) text.append(text.empty() ? "[" : ",").append(example_of(element));
  return text + "]";
}

}  // namespace

base::Result<lockstep::detail::KeyRange> parse_key_prefix(const TableInfo& table, std::string_view text) {
  using lockstep::detail::KeyRange;
  if (text.empty() || table.key.kind == Shape::Kind::string) return KeyRange::with_prefix(std::string(text));
  if (table.key.kind == Shape::Kind::nothing || table.key.kind == Shape::Kind::unknown) {
    return base::fail(base::Code::invalid, "\"" + table.name + "\" has no keys that this build can compare; omit the prefix");
  }
  const nlohmann::json json = text.starts_with('[') ? nlohmann::json::parse(text, nullptr, false) : nlohmann::json(std::string(text));
  std::string key;
  const Coverage coverage = json.is_discarded() ? Coverage::invalid : append_key_part(key, table.key, json, true);
  if (coverage == Coverage::leading_elements) return KeyRange::with_prefix(std::move(key));
  if (coverage == Coverage::whole) return KeyRange{key, key + '\0'};
  return base::fail(base::Code::invalid,
                    "the prefix does not fit the keys of \"" + table.name + "\", which look like " + example_of(table.key));
}

base::Result<std::string> encode_json(const Shape& shape, std::string_view json) {
  if (shape.kind == Shape::Kind::message) {
    const base::Result<std::string> bytes = node::from_standard_json(*shape.prototype->GetDescriptor(), json);
    if (!bytes) return base::fail(bytes.error());
    // The converter does not write the bytes that a handler would store.
    const std::unique_ptr<google::protobuf::Message> message(shape.prototype->New());
    if (!lockstep::detail::parse_message(*bytes, *message)) return base::fail(base::Code::invalid, "a required field is missing");
    repack_any(*message);
    return lockstep::detail::encode(*message);
  }
  if (shape.kind == Shape::Kind::nothing) return base::fail(base::Code::invalid, "the rows of this table have none");
  const nlohmann::json parsed = nlohmann::json::parse(json, nullptr, false);
  std::string bytes;
  if (!parsed.is_discarded() && append_key_part(bytes, shape, parsed, true) == Coverage::whole) return bytes;
  return base::fail(base::Code::invalid, "it is out of range, or does not look like " + example_of(shape));
}

}  // namespace service
