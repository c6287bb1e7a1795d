#include "core/node/gateway/standard_json_reader.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/nesting.h"
#include "core/base/wire_field.h"
#include "core/node/gateway/json_form.h"
#include "core/node/gateway/json_mask.h"
#include "core/node/gateway/json_scalar.h"
#include "core/node/gateway/json_time.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

bool is_wrapper_type(const Descriptor& type) {
  return type.well_known_type() >= Descriptor::WELLKNOWNTYPE_DOUBLEVALUE && type.well_known_type() <= Descriptor::WELLKNOWNTYPE_BOOLVALUE;
}

// For other fields, null means that the field is not set.
bool has_null_value(const FieldDescriptor& field) {
  if (field.message_type() != nullptr) return field.message_type()->well_known_type() == Descriptor::WELLKNOWNTYPE_VALUE;
  return field.enum_type() != nullptr && field.enum_type()->full_name() == "google.protobuf.NullValue";
}

const FieldDescriptor* field_of_member(const Descriptor& type, const std::string& name) {
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->json_name() == name) return type.field(i);
  }
  if (!name.starts_with('[') || !name.ends_with(']')) return type.FindFieldByName(name);
  const FieldDescriptor* const extension = type.file()->pool()->FindExtensionByName(name.substr(1, name.size() - 2));
  return extension != nullptr && extension->containing_type() == &type ? extension : nullptr;
}

void append_tag(std::string& out, int number, base::wire::WireType type) {
  base::append_varint(out, base::wire::tag(static_cast<std::uint32_t>(number), static_cast<std::uint32_t>(type)));
}

void append_integer_field(std::string& out, int number, std::int64_t value) {
  append_tag(out, number, base::wire::WireType::varint);
  base::append_varint(out, static_cast<std::uint64_t>(value));
}

// Each function that returns a bool has either appended to `out`, or set the fault. Its callers then prepend their steps to the path.
class StandardReader {
 public:
  explicit StandardReader(JsonSource source) : source_(source) {}

  base::Result<std::string> run(const Descriptor& type, const JsonValue& json) {
    std::string bytes;
    if (read_message(bytes, type, json)) return bytes;
    if (path_.empty() || depth_ > lockstep::detail::kMessageDepthMax) return base::fail(base::Code::invalid, fault_);
    return base::fail(base::Code::invalid, path_.substr(path_.starts_with('.') ? 1 : 0) + ": " + fault_);
  }

 private:
  using Seen = std::vector<std::pair<const FieldDescriptor*, JsonValue>>;

  bool read_message(std::string& out, const Descriptor& type, const JsonValue& json) {
    const Descriptor::WellKnownType known = type.well_known_type();
    if (known == Descriptor::WELLKNOWNTYPE_ANY) return read_any(out, json);
    if (known == Descriptor::WELLKNOWNTYPE_VALUE) return read_dynamic_value(out, type, json);
    if (known == Descriptor::WELLKNOWNTYPE_STRUCT) return read_map(out, *type.field(0), json);
    if (known == Descriptor::WELLKNOWNTYPE_LISTVALUE) return read_field(out, *type.field(0), json);
    if (known == Descriptor::WELLKNOWNTYPE_TIMESTAMP)
      return read_time(out, json, source_ == JsonSource::request ? parse_truncated_json_date : parse_json_date);
    if (known == Descriptor::WELLKNOWNTYPE_DURATION) return read_time(out, json, parse_json_duration);
    if (known == Descriptor::WELLKNOWNTYPE_FIELDMASK) return read_mask(out, json);
    if (!is_wrapper_type(type)) return json.is_object() ? read_fields(out, type, json, std::nullopt) : expected("an object", json);
    return json.is_object() ? expected("the value itself, without an object around it", json) : read_single(out, *type.field(0), json);
  }

  // `type_member` is the "@type" of an Any, which is no field.
  bool read_fields(std::string& out, const Descriptor& type, const JsonValue& object, std::optional<JsonValue> type_member) {
    Seen seen;
    for (const JsonValue member : object) {
      if (member == type_member) continue;
      const base::Result<std::string> name = member.name();
      if (!name) return fail(name.error().detail);
      const FieldDescriptor* const field = field_of_member(type, *name);
      if (field == nullptr) return fail(std::string(type.full_name()) + " has no field \"" + json_excerpt(*name) + "\"");
      if (!read_member(out, *field, member, seen)) return within("." + *name);
    }
    for (int i = 0; i < type.field_count(); ++i) {
      if (type.field(i)->is_required() && std::ranges::count(seen, type.field(i), &Seen::value_type::first) == 0)
        return fail("the required field \"" + std::string(type.field(i)->json_name()) + "\" is missing");
    }
    return true;
  }

  bool read_member(std::string& out, const FieldDescriptor& field, const JsonValue& member, Seen& seen) {
    const bool is_unset = member.is_null() && (field.is_repeated() || !has_null_value(field));
    const bool may_replace = source_ == JsonSource::request && !is_unset && !field.is_repeated() && field.message_type() == nullptr;
    for (auto& [other, earlier] : seen) {
      if (other == &field && !may_replace)
        return fail("the field appears twice, first as \"" + earlier.name().value_or("") + "\"; keep one");
      if (!is_unset && field.containing_oneof() != nullptr && field.containing_oneof() == other->containing_oneof())
        return fail("\"" + earlier.name().value_or("") + "\" is in the same oneof; keep one");
      if (other != &field) continue;
      earlier = member;
      return read_field(out, field, member);
    }
    if (is_unset) return true;
    seen.emplace_back(&field, member);
    return read_field(out, field, member);
  }

  bool read_field(std::string& out, const FieldDescriptor& field, const JsonValue& json) {
    if (field.is_map()) return read_map(out, field, json);
    if (!field.is_repeated()) return read_single(out, field, json);
    if (!json.is_list()) return expected("a list in square brackets", json);
    std::size_t index = 0;
    for (const JsonValue element : json) {
      if (!read_single(out, field, element)) return within("[" + std::to_string(index) + "]");
      ++index;
    }
    return true;
  }

  bool read_map(std::string& out, const FieldDescriptor& field, const JsonValue& json) {
    if (!json.is_object()) return expected("an object", json);
    const Descriptor& entry_type = *field.message_type();
    std::set<std::string> keys;  // in wire format, because "1" and "01" are one key
    for (const JsonValue member : json) {
      const base::Result<std::string> name = member.name();
      if (!name) return fail(name.error().detail);
      const auto read_entry = [&](std::string& entry) {
        if (!check(append_quoted_scalar(entry, *entry_type.map_key(), *name))) return false;
        return keys.insert(entry).second ? read_single(entry, *entry_type.map_value(), member) : fail("the key appears twice; keep one");
      };
      if (!read_nested(out, field.number(), read_entry)) return within("[\"" + json_excerpt(*name) + "\"]");
    }
    return true;
  }

  // Reads the value of a singular field, or one element of a repeated one.
  bool read_single(std::string& out, const FieldDescriptor& field, const JsonValue& json) {
    if (json.is_null() && !has_null_value(field)) return fail("null is not a value of this type; omit it");
    if (field.message_type() == nullptr) {
      const bool is_zero = json.is_null() || (json.text() == "-0" && source_ == JsonSource::request && is_real(field));
      return check(is_zero ? append_quoted_scalar(out, field, "0") : append_json_scalar(out, field, json));
    }
    const auto read_contents = [&](std::string& contents) { return read_message(contents, *field.message_type(), json); };
    if (field.type() != FieldDescriptor::TYPE_GROUP) return read_nested(out, field.number(), read_contents);
    append_tag(out, field.number(), base::wire::WireType::start_group);
    if (!read_contents(out)) return false;
    append_tag(out, field.number(), base::wire::WireType::end_group);
    return true;
  }

  static bool is_real(const FieldDescriptor& field) {
    return field.type() == FieldDescriptor::TYPE_DOUBLE || field.type() == FieldDescriptor::TYPE_FLOAT;
  }

  // Appends the message that `read` writes as the field `number`. Each level copies the bytes, so the depth must be limited here.
  template <typename Read>
  bool read_nested(std::string& out, int number, const Read& read, bool omits_empty = false) {
    if (++depth_ > lockstep::detail::kMessageDepthMax) return fail(too_deep_for_json());
    std::string contents;
    if (!read(contents)) return false;
    --depth_;
    if (!contents.empty() || !omits_empty) base::wire::append_message(out, static_cast<std::uint32_t>(number), contents);
    return true;
  }

  // --- the well-known types ---

  bool read_dynamic_value(std::string& out, const Descriptor& type, const JsonValue& json) {
    const char* kind = "number_value";
    if (json.is_null()) kind = "null_value";
    if (json.is_string()) kind = "string_value";
    if (json.is_boolean()) kind = "bool_value";
    if (json.is_object()) kind = "struct_value";
    if (json.is_list()) kind = "list_value";
    return read_single(out, *type.FindFieldByName(kind), json);
  }

  bool read_time(std::string& out, const JsonValue& json, base::Result<JsonTime> (*parse_text)(std::string_view)) {
    const base::Result<std::string> text = json.unquoted();
    const base::Result<JsonTime> time = text ? parse_text(*text) : base::fail(text.error());
    if (!time) return fail(time.error().detail);
    append_integer_field(out, 1, time->seconds);
    append_integer_field(out, 2, time->nanos);
    return true;
  }

  bool read_mask(std::string& out, const JsonValue& json) {
    const base::Result<std::string> text = json.unquoted();
    if (!text) return fail(text.error().detail);
    const std::optional<std::vector<std::string>> paths = json.is_string() ? parse_json_mask(*text) : std::nullopt;
    if (!paths) return expected(R"(whole paths like "user.displayName,photo")", json);
    for (const std::string& path : *paths) base::wire::append_message(out, 1, path);
    return true;
  }

  bool read_any(std::string& out, const JsonValue& json) {
    if (!json.is_object()) return expected(R"(an object with "@type")", json);
    if (json.begin() == json.end()) return true;
    JsonValue type_member = json.begin();
    while (type_member != json.end() && type_member.name().value_or("") != "@type") ++type_member;
    if (type_member == json.end()) return expected(R"(an object with "@type")", json);
    const base::Result<std::string> url = type_member.string();
    const Descriptor* const type = url ? type_in_any(*url) : nullptr;
    if (type == nullptr) return expected(R"(a "@type" like "type.googleapis.com/package.Message" that this program contains)", type_member);

    base::wire::append_message(out, 1, *url);
    const bool has_own_form = type->well_known_type() != Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
    const auto read_value = [&](std::string& value) {
      return has_own_form ? read_packed_value(value, *type, json, type_member) : read_fields(value, *type, json, type_member);
    };
    return read_nested(out, 2, read_value, true);
  }

  // An Any has a well-known type as its member "value".
  bool read_packed_value(std::string& out, const Descriptor& type, const JsonValue& any, const JsonValue& type_member) {
    bool has_value = false;
    for (const JsonValue member : any) {
      if (member == type_member) continue;
      if (member.name().value_or("") != "value" || std::exchange(has_value, true))
        return fail("an Any with a " + std::string(type.full_name()) + R"( has only the members "@type" and "value", once each)");
      if (member.is_null() && type.well_known_type() != Descriptor::WELLKNOWNTYPE_VALUE) continue;
      if (!read_message(out, type, member)) return within(".value");
    }
    return true;
  }

  // --- errors ---

  bool fail(std::string why) {
    fault_ = std::move(why);
    return false;
  }
  bool expected(std::string_view what, const JsonValue& found) {
    return fail("expected " + std::string(what) + ", but found " + found.excerpt());
  }
  bool check(const base::Status& status) { return status || fail(status.error().detail); }
  bool within(const std::string& step) {
    path_.insert(0, step);
    return false;
  }

  const JsonSource source_;
  int depth_ = 0;  // after a fault, the depth at which it was found
  std::string path_;
  std::string fault_;
};

}  // namespace

base::Result<std::string> read_json_message(const Descriptor& type, const JsonValue& json, JsonSource source) {
  return StandardReader(source).run(type, json);
}

}  // namespace node
