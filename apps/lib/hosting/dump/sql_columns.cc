#include "apps/lib/hosting/dump/sql_columns.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cmath>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ratio>
#include <utility>

#include "core/base/text.h"
#include "core/base/utf8.h"
#include "core/base/wire_field.h"
#include "core/node/gateway/standard_json.h"
#include "core/service/inspect/datum.h"
#include "lockstep/encoding.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using service::Datum;
using service::Shape;

// A uint64 above the range of SQLite's integers is stored as text. Its column has no type, because INTEGER would round that text.
constexpr std::string_view kUnsignedType;

// The JSON of a well-known type has no fields, and SQLite allows 2000 columns. Such a message is one column of JSON.
bool has_field_columns(const Descriptor& type) {
  return type.file()->package() != "google.protobuf" && type.field_count() > 0 && type.field_count() <= 1000;
}

bool is_json_field(const FieldDescriptor& field) { return field.is_repeated() || field.message_type() != nullptr; }

std::string_view column_type(const FieldDescriptor& field) {
  const FieldDescriptor::CppType type = field.cpp_type();
  if (is_json_field(field) || type == FieldDescriptor::CPPTYPE_ENUM) return "TEXT";
  if (type == FieldDescriptor::CPPTYPE_STRING) return field.type() == FieldDescriptor::TYPE_BYTES ? "BLOB" : "TEXT";
  if (type == FieldDescriptor::CPPTYPE_DOUBLE || type == FieldDescriptor::CPPTYPE_FLOAT) return "REAL";
  return type == FieldDescriptor::CPPTYPE_UINT64 ? kUnsignedType : "INTEGER";
}

std::string_view column_type(const Shape& shape) {
  if (shape.kind == Shape::Kind::duration) return "REAL";
  const bool is_text = shape.kind == Shape::Kind::string || shape.kind == Shape::Kind::date || shape.kind == Shape::Kind::message;
  if (is_text || shape.enumerators != nullptr) return "TEXT";
  return !shape.is_signed && shape.bits == 64 ? kUnsignedType : "INTEGER";
}

void add_columns(const Shape& shape, const std::string& name, bool is_of_key, SqlNames& names, std::vector<SqlColumn>& columns) {
  if (shape.kind == Shape::Kind::nothing) return;
  if (shape.kind == Shape::Kind::tuple) {
    for (std::size_t i = 0; i < shape.elements.size(); ++i) {
      const Shape& element = shape.elements[i];
      add_columns(element, element.name.empty() ? name + "_" + std::to_string(i + 1) : std::string(element.name), is_of_key, names,
                  columns);
    }
  } else if (shape.kind == Shape::Kind::message && has_field_columns(*shape.prototype->GetDescriptor())) {
    const Descriptor& type = *shape.prototype->GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i) {
      columns.push_back({names.add(std::string(type.field(i)->name()), "value_"), column_type(*type.field(i))});
    }
  } else {
    columns.push_back({names.add(name, "value_"), column_type(shape), is_of_key});
  }
}

// Protobuf omits zeros at the end of a fraction, and `Z` sorts after `.` and digits. So all dates of a column get the same width.
std::string sortable_date(std::string text, std::int64_t units_per_second) {
  constexpr std::size_t kSecondsEnd = std::string_view("2030-01-31T12:00:00").size();
  if (!text.ends_with('Z') || units_per_second == 1) return text;
  text.pop_back();
  if (text.size() == kSecondsEnd) text += '.';
  const std::size_t digits = 1000 % units_per_second == 0 ? 3 : 1'000'000 % units_per_second == 0 ? 6 : 9;
  text.resize(kSecondsEnd + 1 + digits, '0');
  return text + 'Z';
}

// Binds one parameter after the other.
class ColumnBinder {
 public:
  ColumnBinder(const Database::Statement& insert, node::JsonTypes& types) : insert_(insert), types_(types) {}

  bool add(const Shape& shape, std::string_view bytes) {
    const std::optional<std::vector<Datum>> data = service::decode_data(shape, bytes);
    if (!data) return false;
    for (const Datum& datum : *data) {
      if (datum.shape->kind != Shape::Kind::message) add_scalar(datum);
      else if (!add_message(*datum.shape->prototype, datum.bytes)) return false;
    }
    return true;
  }
  bool has_raw_fields() const { return has_raw_fields_; }

 private:
  void add_null() { ++position_; }
  void add_signed(std::int64_t number) { sqlite3_bind_int64(insert_.get(), ++position_, number); }
  // SQLite would store NaN as NULL.
  void add_real(double number) {
    if (std::isnan(number)) add_string("NaN");
    else sqlite3_bind_double(insert_.get(), ++position_, number);
  }
  void add_unsigned(std::uint64_t number) {
    if (std::in_range<std::int64_t>(number)) add_signed(static_cast<std::int64_t>(number));
    else add_string(std::to_string(number));
  }
  // SQLite's text functions stop at a zero byte.
  void add_string(std::string_view bytes) {
    if (base::is_utf8(bytes) && bytes.find('\0') == std::string_view::npos) bind_text(insert_, ++position_, bytes);
    else bind_blob(insert_, ++position_, bytes);
  }
  // `type` is null unless the JSON has messages.
  void add_json(const nlohmann::ordered_json& json, const Descriptor* type) {
    if (!json.is_string()) return add_string(json.dump());
    const bool is_date = type != nullptr && type->full_name() == "google.protobuf.Timestamp";
    add_string(is_date ? sortable_date(json.get<std::string>(), std::giga::num) : json.get<std::string>());
  }

  void add_scalar(const Datum& datum) {
    const Shape& shape = *datum.shape;
    if (shape.kind == Shape::Kind::string) add_string(datum.bytes);
    else if (shape.kind == Shape::Kind::date) add_string(sortable_date(service::time_text(datum), shape.units_per_second));
    else if (shape.kind == Shape::Kind::duration) add_real(sql_seconds(datum.signed_number(), shape));
    else if (const std::string name = service::enumerator_name(datum); !name.empty()) add_string(name);
    else if (shape.is_signed) add_signed(datum.signed_number());
    else add_unsigned(datum.number);
  }

  void add_scalar_field(const Message& message, const FieldDescriptor& field) {
    const google::protobuf::Reflection& fields = *message.GetReflection();
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32: return add_signed(fields.GetInt32(message, &field));
      case FieldDescriptor::CPPTYPE_INT64: return add_signed(fields.GetInt64(message, &field));
      case FieldDescriptor::CPPTYPE_UINT32: return add_unsigned(fields.GetUInt32(message, &field));
      case FieldDescriptor::CPPTYPE_UINT64: return add_unsigned(fields.GetUInt64(message, &field));
      case FieldDescriptor::CPPTYPE_DOUBLE: return add_real(fields.GetDouble(message, &field));
      case FieldDescriptor::CPPTYPE_FLOAT: return add_real(fields.GetFloat(message, &field));
      case FieldDescriptor::CPPTYPE_BOOL: return add_signed(fields.GetBool(message, &field) ? 1 : 0);
      case FieldDescriptor::CPPTYPE_ENUM: {
        const int number = fields.GetEnumValue(message, &field);
        const google::protobuf::EnumValueDescriptor* const known = field.enum_type()->FindValueByNumber(number);
        return known != nullptr ? add_string(known->name()) : add_signed(number);
      }
      case FieldDescriptor::CPPTYPE_STRING:
        if (field.type() == FieldDescriptor::TYPE_BYTES) return bind_blob(insert_, ++position_, fields.GetString(message, &field));
        return add_string(fields.GetString(message, &field));
      case FieldDescriptor::CPPTYPE_MESSAGE: return add_null();  // is_json_field()
    }
  }

  std::optional<nlohmann::ordered_json> json_of(const Descriptor& type, std::string_view bytes) {
    std::string text;
    if (!node::append_standard_json(text, types_, type, bytes, node::RequiredFields::unchecked)) return std::nullopt;
    nlohmann::ordered_json json = nlohmann::ordered_json::parse(text, nullptr, false);
    return json.is_discarded() ? std::nullopt : std::optional(std::move(json));
  }

  void add_raw(std::string_view bytes) {
    has_raw_fields_ = true;
    bind_blob(insert_, ++position_, bytes);
  }

  void add_member(const nlohmann::ordered_json& json, const FieldDescriptor& field) {
    const auto member = json.find(std::string(field.json_name()));
    member != json.end() ? add_json(*member, field.message_type()) : add_null();
  }

  // Another field of the message may be the one that has no JSON form.
  void add_field_alone(const FieldDescriptor& field, std::string_view message) {
    std::string bytes;
    for (base::wire::WireField wire; take_field(message, wire);) {
      if (wire.number == field.number()) bytes += wire.whole;
    }
    const std::optional<nlohmann::ordered_json> json = json_of(*field.containing_type(), bytes);
    json ? add_member(*json, field) : add_raw(bytes);
  }

  bool add_message(const Message& prototype, std::string_view bytes) {
    const Descriptor& type = *prototype.GetDescriptor();
    const std::unique_ptr<Message> message(prototype.New());
    if (!lockstep::detail::parse_message(bytes, *message)) return false;
    if (!has_field_columns(type)) {
      const std::optional<nlohmann::ordered_json> json = json_of(type, bytes);
      json ? add_json(*json, &type) : add_raw(bytes);
      return true;
    }
    std::optional<nlohmann::ordered_json> json;  // made only if a column needs it, because that is slow
    bool is_converted = false;
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor& field = *type.field(i);
      if (field.has_presence() && !message->GetReflection()->HasField(*message, &field)) {
        add_null();
      } else if (!is_json_field(field)) {
        add_scalar_field(*message, field);
      } else {
        if (!std::exchange(is_converted, true)) json = json_of(type, bytes);
        json ? add_member(*json, field) : add_field_alone(field, bytes);
      }
    }
    return true;
  }

  const Database::Statement& insert_;
  node::JsonTypes& types_;
  int position_ = 0;  // the position of the last parameter that was bound
  bool has_raw_fields_ = false;
};

}  // namespace

std::string SqlNames::add(std::string name, std::string_view prefix) {
  while (base::lower(name).starts_with("sqlite_") || !taken_.insert(base::lower(name)).second) name.insert(0, prefix);
  return "\"" + name + "\"";
}

std::vector<SqlColumn> sql_columns(const service::TableInfo& table) {
  SqlNames names;
  std::vector<SqlColumn> columns;
  const bool has_deadlines = table.kind == service::TableKind::timers || table.kind == service::TableKind::tasks;
  add_columns(table.key, "key", true, names, columns);
  add_columns(table.value, has_deadlines ? "deadline" : "value", false, names, columns);
  return columns;
}

Written bind_columns(const Database::Statement& insert, const service::TableInfo& table, std::string_view key, std::string_view value,
                     node::JsonTypes& types) {
  sqlite3_clear_bindings(insert.get());
  ColumnBinder binder(insert, types);
  if (!binder.add(table.key, key) || !binder.add(table.value, value)) return Written::raw;
  return binder.has_raw_fields() ? Written::with_raw_fields : Written::decoded;
}

double sql_seconds(std::int64_t units, const Shape& shape) {
  return static_cast<double>(units) * static_cast<double>(shape.seconds_per_unit) / static_cast<double>(shape.units_per_second);
}

}  // namespace hosting::dump
