#include "core/node/gateway/regular_fields.h"

#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "core/node/gateway/json_scalar.h"

namespace node::inline lockstep_internal {
namespace {

using base::wire::WireField;
using base::wire::WireType;
using google::protobuf::FieldDescriptor;
using Occurrences = std::vector<std::string_view>;

WireField split(std::string_view whole) {
  WireField wire;
  take_field(whole, wire);
  return wire;
}

// Returns a varint, or a number of fixed width.
std::uint64_t number_in(const WireField& wire) {
  std::string_view value = wire.whole;
  static_cast<void>(base::take_varint(value));  // the tag
  if (wire.type == WireType::varint) return base::take_varint(value).value_or(0);
  if (wire.type != WireType::fixed32 && wire.type != WireType::fixed64) return 0;
  std::uint64_t number = 0;
  for (const char byte : std::views::reverse(value)) number = number << 8U | static_cast<std::uint8_t>(byte);
  return number;
}

bool is_closed_enum(const FieldDescriptor& field) { return field.type() == FieldDescriptor::TYPE_ENUM && has_closed_enum(field); }

bool is_known(const FieldDescriptor& field, std::uint64_t bits) {
  return field.enum_type()->FindValueByNumber(static_cast<std::int32_t>(bits)) != nullptr;
}

std::string with_known_numbers(const JsonField& field, std::string_view packed) {
  std::string known;
  while (const std::optional<std::uint64_t> bits = base::take_varint(packed)) {
    if (is_known(*field.descriptor, *bits)) base::append_varint(known, *bits);
  }
  std::string whole;
  base::wire::append_message(whole, static_cast<std::uint32_t>(field.number), known.append(packed));
  return whole;
}

std::string merged(const JsonField& field, const Occurrences& occurrences) {
  std::string contents;
  for (const std::string_view one : occurrences) contents.append(split(one).contents);
  const auto number = static_cast<std::uint32_t>(field.number);
  std::string whole;
  if (field.wire_type == WireType::bytes) {
    base::wire::append_message(whole, number, contents);
  } else {
    base::append_varint(whole, base::wire::tag(number, static_cast<std::uint32_t>(WireType::start_group)));
    base::append_varint(whole.append(contents), base::wire::tag(number, static_cast<std::uint32_t>(WireType::end_group)));
  }
  return whole;
}

void keep_last_entries(const JsonField& map, Occurrences& entries) {
  std::set<MapKey> keys;
  for (std::string_view& entry : std::views::reverse(entries)) {
    if (!keys.insert(key_of_entry(map, split(entry).contents)).second) entry = {};
  }
  std::erase(entries, std::string_view());
}

}  // namespace

MapKey key_of_entry(const JsonField& map, std::string_view entry) {
  const FieldDescriptor::CppType type = map.descriptor->message_type()->map_key()->cpp_type();
  MapKey key;
  for (WireField wire; take_field(entry, wire);) {
    if (wire.number != 1 || (wire.type == WireType::bytes) != (type == FieldDescriptor::CPPTYPE_STRING)) continue;
    key = {number_in(wire), wire.contents};
  }
  if (type == FieldDescriptor::CPPTYPE_BOOL) key.number = key.number != 0 ? 1 : 0;
  if (type == FieldDescriptor::CPPTYPE_INT32 || type == FieldDescriptor::CPPTYPE_UINT32) key.number &= UINT32_MAX;
  return key;
}

bool has_unknown_number(const JsonField& field, WireType type, std::uint64_t bits, std::string_view contents) {
  if (field.is_repeated && field.descriptor->is_map()) {
    const FieldDescriptor& value = *field.descriptor->message_type()->map_value();
    if (!is_closed_enum(value)) return false;
    bool is_unknown = false;
    for (WireField wire; take_field(contents, wire);) {
      if (wire.number == value.number() && wire.type == WireType::varint) is_unknown = !is_known(value, number_in(wire));
    }
    return is_unknown;
  }

  if (field.type != FieldDescriptor::TYPE_ENUM || !has_closed_enum(*field.descriptor)) return false;
  if (type == WireType::varint) return !is_known(*field.descriptor, bits);
  while (const std::optional<std::uint64_t> packed = base::take_varint(contents)) {
    if (!is_known(*field.descriptor, *packed)) return true;
  }
  return false;
}

RegularFields::RegularFields(const JsonType& type, std::string_view bytes) {
  const auto keep = [this](std::string copy) -> std::string_view {
    copied_bytes += copy.size();
    return copies.emplace_back(std::move(copy));
  };

  std::vector<Occurrences> occurrences(type.fields.size());
  std::map<int, std::size_t> chosen;  // the field of each oneof
  for (WireField wire; take_field(bytes, wire);) {
    const JsonField* const field = type.find(wire.number, 0);
    if (field == nullptr || !field->accepts(wire.type)) continue;
    if (has_unknown_number(*field, wire.type, number_in(wire), wire.contents)) {
      if (!field->is_scalar || wire.type != WireType::bytes) continue;
      wire.whole = keep(with_known_numbers(*field, wire.contents));
    }
    const auto index = static_cast<std::size_t>(field - type.fields.data());
    if (field->oneof >= 0) {
      std::size_t& last = chosen.try_emplace(field->oneof, index).first->second;
      if (last != index) occurrences[std::exchange(last, index)].clear();
    }
    if (!field->is_repeated && field->descriptor->message_type() == nullptr) occurrences[index].clear();
    occurrences[index].push_back(wire.whole);
  }

  for (auto [field, own] : std::views::zip(type.fields, occurrences)) {
    if (field.descriptor->is_map()) keep_last_entries(field, own);
    if (!field.is_repeated && own.size() > 1) fields.push_back(keep(merged(field, own)));
    else fields.insert(fields.end(), own.begin(), own.end());
  }
}

}  // namespace node
