// core/node/gateway/json_types.h: what the JSON writer needs to know about message types, prepared once for all their messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>

#include "core/base/wire_field.h"

namespace node::inline lockstep_internal {

enum class JsonStyle : std::uint8_t {
  etcd,      // as its gateway (behaviour reference §10.3): the fields' own names, and no default values
  standard,  // protobuf's mapping, with the default value of each field that has no presence
};

struct JsonType;

struct JsonField {
  // Whether a value of this wire type belongs to the field. Otherwise a parser takes it for an unknown field.
  bool accepts(base::wire::WireType found) const {
    return found == wire_type || (is_repeated && is_scalar && found == base::wire::WireType::bytes);
  }

  const google::protobuf::FieldDescriptor* descriptor = nullptr;
  int number = 0;
  google::protobuf::FieldDescriptor::Type type{};
  base::wire::WireType wire_type{};
  std::string opening;  // precedes its first value
  char closing = 0;     // follows the last value of a repeated field
  int oneof = -1;
  bool is_repeated = false;
  bool is_scalar = false;  // a number, a bool or an enum
  bool is_required = false;
  bool is_key = false;                // of a map
  bool is_written_if_absent = false;  // with its default value
  bool is_omitted_if_zero = false;
  mutable const JsonType* message = nullptr;  // once one was written
};

struct JsonType {
  enum class Form : std::uint8_t {
    object,
    bare,   // the values of its fields, without names or braces: a wrapper, a Struct, a ListValue, or an entry of a map
    value,  // likewise, or null
    any,
    date,
    duration,
    mask,
  };

  // Returns null if there is no such field. The search begins at `likely`.
  const JsonField* find(int number, std::size_t likely) const;

  const google::protobuf::Descriptor* descriptor = nullptr;
  Form form = Form::object;
  std::vector<JsonField> fields;  // by number, with the extensions
};

// One thread at a time may use it.
class JsonTypes {
 public:
  explicit JsonTypes(JsonStyle style = JsonStyle::standard) : style_(style) {}

  bool is_standard() const { return style_ == JsonStyle::standard; }
  // The result lives as long as this object. `type` must be of generated code.
  const JsonType& of(const google::protobuf::Descriptor& type);
  const JsonType& of(const JsonField& field) {
    if (field.message == nullptr) field.message = &of(*field.descriptor->message_type());
    return *field.message;
  }

 private:
  JsonField plan(const google::protobuf::FieldDescriptor& descriptor, JsonType::Form form) const;

  const JsonStyle style_;
  std::map<std::string_view, JsonType> types_;  // by full name
};

}  // namespace node
