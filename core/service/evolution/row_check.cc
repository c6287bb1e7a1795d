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

}  // namespace

RowCheck::RowCheck(const StoredSchema& schema, const std::vector<std::string>& table_names) {
  std::map<std::string_view, std::size_t> positions;
  for (const auto& [type, fields] : schema.messages) positions.emplace(type, positions.size());
  const auto position_of = [&](std::string_view type) { return is_message_type(type) ? std::optional(positions.at(type)) : std::nullopt; };

  for (const auto& [type, fields] : schema.messages) {
    Message& message = messages_.emplace_back();
    for (const auto& [number, stored] : fields) {
      Field field{number, stored.name, position_of(stored.type), stored.is_group, stored.type == "string", stored.label == "required"};
      message.has_required = message.has_required || field.is_required;
      if (field.message || field.is_text || field.is_required) message.fields.push_back(std::move(field));
    }
  }
  for (const std::string& name : table_names) {
    const StoredTable* const table = schema.find(name);
    tables_.push_back(table != nullptr ? Table{position_of(table->value), table->kind == TableKind::outbox} : Table());
  }
}

std::string RowCheck::fault_in(TableId table, std::string_view value) const {
  if (table >= tables_.size() || !tables_[table].message) return {};
  if (std::string delivery_key; tables_[table].is_outbox) lockstep::detail::Encoding<std::string>::take(value, delivery_key, false);
  const std::string fault = fault_in(messages_[*tables_[table].message], value, 0);
  if (fault.empty()) return {};
  return fault.starts_with('.') ? "its field " + fault.substr(1) : "it" + fault;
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
