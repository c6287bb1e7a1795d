#include "core/service/inspect/key_prefix.h"

#include <google/protobuf/descriptor.h>

#include <charconv>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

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
    return units ? std::optional(static_cast<std::uint64_t>(*units)) : std::nullopt;
  }
  if (const auto* const value = shape.enumerators != nullptr ? shape.enumerators->FindValueByName(text) : nullptr) {
    return static_cast<std::uint64_t>(value->number());
  }
  return shape.is_signed ? parse_digits<std::int64_t>(text) : parse_digits<std::uint64_t>(text);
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
    if (!number || !is_in_range(shape, *number)) return Coverage::invalid;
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

}  // namespace service
