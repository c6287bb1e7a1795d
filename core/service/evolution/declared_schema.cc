// Defines declared_schema() (stored_schema.h).
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <bit>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/service/evolution/stored_schema.h"

namespace service::inline lockstep_internal {

namespace {

// Protobuf 3.21 lacks the functions that these two prefer, and current releases lack syntax().
template <typename Field>
bool parser_checks_utf8(const Field& field) {
  if constexpr (requires { field.requires_utf8_validation(); }) return field.requires_utf8_validation();
  else return field.file()->syntax() == field.file()->SYNTAX_PROTO3;
}

template <typename Field>
bool has_closed_enum(const Field& field) {
  if constexpr (requires { field.legacy_enum_field_treated_as_closed(); }) return field.legacy_enum_field_treated_as_closed();
  else return field.file()->syntax() != field.file()->SYNTAX_PROTO3;
}

std::string declared_label(const google::protobuf::FieldDescriptor& field) {
  if (field.is_map()) return "map";
  if (field.is_repeated()) return field.is_packed() ? "packed" : "repeated";
  if (field.is_required()) return "required";
  const bool is_in_map = field.containing_type()->map_key() != nullptr;
  return field.has_presence() && !is_in_map ? "optional" : "singular";
}

StoredEnum declared_values(const google::protobuf::EnumDescriptor* type) {
  StoredEnum values;
  for (int i = 0; type != nullptr && i < type->value_count(); ++i)
    values[std::string(type->value(i)->name())] = {type->value(i)->number(), false, std::string(type->full_name())};
  return values;
}

// `position` counts the elements of a flattened tuple.
void declare_enums(const Shape& shape, const std::string& part, std::size_t& position, StoredTable& table) {
  for (const Shape& element : shape.elements) declare_enums(element, part, position, table);
  if (shape.enumerators != nullptr) table.enums[part + std::to_string(position)] = declared_values(shape.enumerators);
  if (shape.elements.empty()) ++position;
}

void declare_enums(const Shape& shape, const std::string& part, StoredTable& table) {
  std::size_t position = 0;
  declare_enums(shape, part, position, table);
}

std::string default_json_name(std::string_view field) {
  std::string name;
  for (std::size_t i = 0; i < field.size(); ++i) {
    const bool begins_word = i > 0 && field[i - 1] == '_' && field[i] >= 'a' && field[i] <= 'z';
    if (field[i] != '_') name += begins_word ? static_cast<char>(field[i] - 'a' + 'A') : field[i];
  }
  return name;
}

// A word of a schema has only printable ASCII, and a JSON name may have anything.
std::string declared_json_name(const google::protobuf::FieldDescriptor& field) {
  if (field.json_name() == default_json_name(field.name())) return {};
  std::string word;
  for (const char letter : field.json_name()) {
    if (letter > ' ' && letter <= '~') word += letter;
    else word += "%" + std::to_string(static_cast<unsigned char>(letter));
  }
  return word;
}

// What an unset field reads as, unless that is zero or empty. Text and floating-point numbers have no short form that is stable.
std::string declared_default(const google::protobuf::FieldDescriptor& field) {
  using Field = google::protobuf::FieldDescriptor;
  const auto number = [](auto value) { return value != 0 ? std::to_string(value) : ""; };
  const auto bits = [](std::uint64_t value) { return value != 0 ? base::hex(value) : ""; };
  if (field.is_repeated()) return {};
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32: return number(field.default_value_int32());
    case Field::CPPTYPE_INT64: return number(field.default_value_int64());
    case Field::CPPTYPE_UINT32: return number(field.default_value_uint32());
    case Field::CPPTYPE_UINT64: return number(field.default_value_uint64());
    case Field::CPPTYPE_BOOL: return field.default_value_bool() ? "true" : "";
    case Field::CPPTYPE_ENUM: return number(field.default_value_enum()->number());
    case Field::CPPTYPE_FLOAT: return bits(std::bit_cast<std::uint32_t>(field.default_value_float()));
    case Field::CPPTYPE_DOUBLE: return bits(std::bit_cast<std::uint64_t>(field.default_value_double()));
    case Field::CPPTYPE_STRING: return field.default_value_string().empty() ? "" : bits(base::hash64(field.default_value_string()));
    case Field::CPPTYPE_MESSAGE: break;
  }
  return {};
}

// These return the type, and add the messages that it contains to the schema.
std::string declare_type(const google::protobuf::Descriptor& message, StoredSchema& schema);

std::string declare_type(const google::protobuf::FieldDescriptor& field, StoredSchema& schema) {
  if (field.message_type() != nullptr) return declare_type(*field.message_type(), schema);
  if (field.enum_type() != nullptr && has_closed_enum(field)) return "closed-enum";
  if (field.type() == google::protobuf::FieldDescriptor::TYPE_STRING && !parser_checks_utf8(field)) return "unchecked-string";
  return std::string(field.type_name());
}

std::string declare_type(const google::protobuf::Descriptor& message, StoredSchema& schema) {
  const auto [added, is_new] = schema.messages.try_emplace("." + std::string(message.full_name()));
  if (!is_new) return added->first;

  for (int i = 0; i < message.reserved_range_count(); ++i)
    schema.reserved[added->first].emplace_back(message.reserved_range(i)->start, message.reserved_range(i)->end);
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  if (message.extension_range_count() > 0) message.file()->pool()->FindAllExtensions(&message, &fields);
  for (int i = 0; i < message.field_count(); ++i) fields.push_back(message.field(i));
  for (const google::protobuf::FieldDescriptor* const field : fields) {
    const google::protobuf::OneofDescriptor* const oneof = field->real_containing_oneof();
    added->second[field->number()] = {.name = std::string(field->name()),
                                      .type = declare_type(*field, schema),
                                      .label = declared_label(*field),
                                      .oneof = oneof != nullptr ? std::string(oneof->name()) : "",
                                      .is_group = field->type() == google::protobuf::FieldDescriptor::TYPE_GROUP,
                                      .json_name = declared_json_name(*field),
                                      .values = declared_values(field->enum_type()),
                                      .default_value = declared_default(*field),
                                      .is_extension = field->is_extension()};
  }
  return added->first;
}

// Nested tuples have the bytes of a flat one.
std::string declare_type(const Shape& shape, StoredSchema& schema) {
  if (shape.kind == Shape::Kind::message) return declare_type(*shape.prototype->GetDescriptor(), schema);
  if (shape.kind == Shape::Kind::string) return "string";
  std::string type = shape.number_type;
  for (const Shape& element : shape.elements) type.append(type.empty() ? "" : ",").append(declare_type(element, schema));
  return type;
}

void keep_with_fields(const std::string& type, const StoredSchema& schema, std::set<std::string>& kept) {
  if (!is_message_type(type) || !kept.insert(type).second) return;
  for (const auto& [number, field] : schema.messages.at(type)) keep_with_fields(field.type, schema, kept);
}

}  // namespace

StoredSchema in_format(StoredSchema declared, SchemaFormat format) {
  if (format >= declared.format) return declared;
  declared.format = format;
  declared.hooks.clear();
  declared.reads.clear();
  for (auto& [name, message] : declared.messages) std::erase_if(message, [](const auto& field) { return field.second.is_extension; });

  std::set<std::string> kept;
  for (auto& [name, table] : declared.tables) {
    table.enums.clear();
    for (const std::string& type : {table.key, table.value, table.response}) keep_with_fields(type, declared, kept);
  }
  for (auto& [name, method] : declared.writes) {
    method.response.clear();
    keep_with_fields(method.request, declared, kept);
  }
  std::erase_if(declared.messages, [&kept](const auto& message) { return !kept.contains(message.first); });
  for (auto& [name, message] : declared.messages) {
    for (auto& [number, field] : message) field = {field.name, field.type, field.label, field.oneof, field.is_group};
  }
  return declared;
}

StoredSchema declared_schema(const Schema& schema) {
  const lockstep::detail::Definition& definition = schema.definition();
  StoredSchema declared{definition.name, definition.version, definition.oldest_version};
  declared.keys_since = definition.keys_since;
  declared.format = SchemaFormat::with_history;
  for (TableId id = 0; id < schema.own_table_count(); ++id) {
    const lockstep::detail::TableDefinition& own = definition.tables[id];
    if (own.is_internal) continue;
    StoredTable& table = declared.tables[own.name];
    table.kind = kind_of(definition, id);
    // The library chooses the other types.
    if (table.kind != TableKind::outbox) table.key = declare_type(own.key_shape(), declared);
    if (table.kind != TableKind::timers) table.value = declare_type(own.value_shape(), declared);
    if (table.kind != TableKind::outbox) declare_enums(own.key_shape(), "key", table);
    if (table.kind != TableKind::timers) declare_enums(own.value_shape(), "value", table);
  }
  for (const lockstep::detail::OutboxDefinition& outbox : definition.outboxes) {
    StoredTable& table = declared.tables[definition.tables[outbox.table].name];
    table.response = declare_type(outbox.response_shape(), declared);
    declare_enums(outbox.response_shape(), "response", table);
  }
  for (const lockstep::detail::IndexDefinition& index : definition.indexes) {
    StoredTable& entries = declared.tables[definition.tables[index.entries].name];
    entries.table = definition.tables[index.table].name;
    entries.since = index.since;
    entries.is_unique = index.is_unique;
  }
  for (const lockstep::detail::MigrationDefinition& migration : definition.migrations) {
    declared.tables[migration.name] = {.kind = migration.is_rewrite ? TableKind::rewrite : TableKind::copy,
                                       .table = definition.tables[migration.source].name,
                                       .since = migration.since,
                                       .dropped_since = end_version(definition, migration),
                                       .target = migration.is_rewrite ? "" : definition.tables[migration.target].name,
                                       .options = migration.declared};
  }
  for (const lockstep::detail::Drop& drop : definition.drops) {
    StoredTable& table = declared.tables[drop.name];
    table.dropped_since = drop.since;
    table.discards_work = drop.discards_work;
    table.unrelated_tasks = {drop.unrelated_tasks.begin(), drop.unrelated_tasks.end()};
  }
  for (const Method& method : definition.methods) {
    StoredMethod& own = (method.is_write ? declared.writes : declared.reads)[method.name];
    own = {declare_type(*method.request->GetDescriptor(), declared), method.until};
    own.response = declare_type(*method.response->GetDescriptor(), declared);
  }
  // An index and a migration have their own since().
  for (const lockstep::detail::Hook& hook : definition.hooks) {
    if (hook.is_of_author()) declared.hooks[hook.name] = hook.version;
  }
  return declared;
}

}  // namespace service
