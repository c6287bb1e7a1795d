#include "core/service/evolution/row_check.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/utf8.h"
#include "core/base/wire_field.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

constexpr int kStoredDepthMax = 100;  // protobuf's parser reads this many levels below the top one
constexpr int kNamedDepthMax = 8;

std::string with_subject(const std::string& fault) {
  if (fault.empty()) return {};
  return fault.starts_with('.') ? "its field " + fault.substr(1) : "it" + fault;
}

}  // namespace

RowCheck::RowCheck(const StoredSchema& schema, const std::vector<std::string>& table_names, bool checks_widths) {
  std::map<std::string_view, std::size_t> positions;
  for (const auto& [type, fields] : schema.messages) positions.emplace(type, positions.size());
  const auto position_of = [&](std::string_view type) { return is_message_type(type) ? std::optional(positions.at(type)) : std::nullopt; };

  for (const auto& [type, fields] : schema.messages) {
    Message& message = messages_.emplace_back();
    for (const auto& [number, stored] : fields) {
      Field field{number, stored.name, position_of(stored.type), stored.is_group, stored.type == "string", stored.label == "required"};
      message.has_required = message.has_required || field.is_required;
      field.is_packed = stored.label == "packed";
      if (checks_widths && stored.type == "int32") field.width = Width::signed32;
      if (checks_widths && (stored.type == "uint32" || stored.type == "sint32")) field.width = Width::unsigned32;
      if (field.message || field.is_text || field.is_required || field.width != Width::any) message.fields.push_back(std::move(field));
    }
  }
  for (const auto& [name, method] : schema.writes) {
    if (checks_widths && is_message_type(method.request)) requests_.emplace(name, positions.at(method.request));
  }
  for (const std::string& name : table_names) {
    const StoredTable* const table = schema.find(name);
    tables_.push_back(table != nullptr ? Table{position_of(table->value), table->kind == TableKind::outbox}
                                       : Table{std::nullopt, false, true});
  }
}

std::string RowCheck::fault_in(TableId table, std::string_view value) const {
  if (table >= tables_.size() || !tables_[table].message) return {};
  if (std::string delivery_key; tables_[table].is_outbox) lockstep::detail::Encoding<std::string>::take(value, delivery_key, false);
  return with_subject(fault_in(messages_[*tables_[table].message], value, 0));
}

// Unknown groups that are nested too deep need two bytes for each level.
bool RowCheck::accepts_serialized(TableId table, std::size_t size) const {
  if (table >= tables_.size() || !tables_[table].message) return true;
  return messages_[*tables_[table].message].fields.empty() && size <= std::size_t{2} * base::wire::kGroupDepthMax;
}

std::string RowCheck::fault_in_request(std::string_view method, std::string_view request) const {
  const auto found = requests_.find(method);
  return found != requests_.end() ? with_subject(fault_in(messages_[found->second], request, 0)) : "";
}

bool RowCheck::fits(Width width, std::string_view varints) {
  while (const std::optional<std::uint64_t> number = base::take_varint(varints)) {
    if (width == Width::signed32 ? !std::in_range<std::int32_t>(static_cast<std::int64_t>(*number)) : *number > UINT32_MAX) return false;
  }
  return true;
}

// The result begins with the path of the field, in which a dot precedes each name.
std::string RowCheck::fault_in(const Message& message, std::string_view bytes, int depth) const {
  using base::wire::WireType;
  if (depth > kStoredDepthMax) return " has messages that are nested more than 100 deep";

  std::set<int> present;
  for (base::wire::WireField wire; !bytes.empty();) {
    if (!take_field(bytes, wire)) return " is malformed";
    const auto field = std::ranges::lower_bound(message.fields, wire.number, {}, &Field::number);
    if (field == message.fields.end() || field->number != wire.number) continue;
    if (field->is_required) present.insert(wire.number);
    if (field->width != Width::any && (wire.type == WireType::varint || (wire.type == WireType::bytes && field->is_packed))) {
      std::string_view numbers = wire.type == WireType::bytes ? wire.contents : wire.whole;
      if (wire.type == WireType::varint) static_cast<void>(base::take_varint(numbers));  // the tag
      if (!fits(field->width, numbers))
        return "." + field->name + " needs more than the 32 bits that it has until the upgrade has finished";
    }

    // With another wire type, the parser keeps it as an unknown field.
    if (wire.type != (field->is_group ? WireType::start_group : WireType::bytes)) continue;
    if (field->is_text && !base::is_utf8(wire.contents)) return "." + field->name + " is not UTF-8";
    if (!field->message) continue;
    const std::string fault = fault_in(messages_[*field->message], wire.contents, depth + 1);
    if (!fault.empty()) return depth < kNamedDepthMax ? "." + field->name + fault : fault;
  }
  if (!message.has_required) return {};
  for (const Field& field : message.fields) {
    if (field.is_required && !present.contains(field.number)) return "." + field.name + " is required, but not set";
  }
  return {};
}

}  // namespace service
