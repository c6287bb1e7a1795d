#include "core/node/gateway/json_types.h"

#include <google/protobuf/wire_format_lite.h>

#include <algorithm>

#include "core/node/gateway/json_string.h"

namespace node::inline lockstep_internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using Form = JsonType::Form;

Form standard_form(const Descriptor& type) {
  const Descriptor::WellKnownType known = type.well_known_type();
  if (known == Descriptor::WELLKNOWNTYPE_UNSPECIFIED) return type.map_key() != nullptr ? Form::bare : Form::object;
  if (known == Descriptor::WELLKNOWNTYPE_VALUE) return Form::value;
  if (known == Descriptor::WELLKNOWNTYPE_ANY) return Form::any;
  if (known == Descriptor::WELLKNOWNTYPE_TIMESTAMP) return Form::date;
  if (known == Descriptor::WELLKNOWNTYPE_DURATION) return Form::duration;
  return known == Descriptor::WELLKNOWNTYPE_FIELDMASK ? Form::mask : Form::bare;
}

base::wire::WireType wire_type_of(const FieldDescriptor& field) {
  using google::protobuf::internal::WireFormatLite;
  return static_cast<base::wire::WireType>(WireFormatLite::WireTypeForFieldType(static_cast<WireFormatLite::FieldType>(field.type())));
}

}  // namespace

const JsonField* JsonType::find(int number, std::size_t likely) const {
  if (likely < fields.size() && fields[likely].number == number) return &fields[likely];
  const auto found = std::ranges::lower_bound(fields, number, {}, &JsonField::number);
  return found != fields.end() && found->number == number ? &*found : nullptr;
}

JsonField JsonTypes::plan(const FieldDescriptor& descriptor, Form form) const {
  const Descriptor& owner = *descriptor.containing_type();
  const bool is_in_entry = form == Form::bare && owner.map_key() != nullptr;
  const bool has_default = !descriptor.has_presence() && !descriptor.is_extension();
  JsonField field;
  field.descriptor = &descriptor;
  field.number = descriptor.number();
  field.type = descriptor.type();
  field.wire_type = wire_type_of(descriptor);
  field.oneof = descriptor.real_containing_oneof() != nullptr ? descriptor.real_containing_oneof()->index() : -1;
  field.is_repeated = descriptor.is_repeated();
  field.is_scalar = descriptor.cpp_type() != FieldDescriptor::CPPTYPE_STRING && descriptor.message_type() == nullptr;
  field.is_required = descriptor.is_required();
  field.is_key = is_in_entry && &descriptor == owner.map_key();
  field.is_written_if_absent = is_standard() && (has_default || is_in_entry);
  field.is_omitted_if_zero = !is_standard() && has_default && !field.is_repeated;

  if (form == Form::object) {
    const std::string name(!is_standard() ? descriptor.name() : descriptor.json_name());
    append_json_text(field.opening, descriptor.is_extension() ? "[" + std::string(descriptor.full_name()) + "]" : name);
  }
  if (form == Form::object || (is_in_entry && !field.is_key)) field.opening.push_back(':');
  if (!field.is_repeated) return field;
  const bool is_map = is_standard() && descriptor.is_map();
  field.opening.push_back(is_map ? '{' : '[');
  field.closing = is_map ? '}' : ']';
  return field;
}

const JsonType& JsonTypes::of(const Descriptor& type) {
  const auto [found, is_new] = types_.try_emplace({type.full_name().data(), type.full_name().size()});
  JsonType& planned = found->second;
  if (!is_new) return planned;

  planned.descriptor = &type;
  planned.form = is_standard() ? standard_form(type) : Form::object;
  std::vector<const FieldDescriptor*> fields;
  if (type.extension_range_count() > 0) type.file()->pool()->FindAllExtensions(&type, &fields);
  for (int i = 0; i < type.field_count(); ++i) fields.push_back(type.field(i));
  std::ranges::sort(fields, {}, &FieldDescriptor::number);
  for (const FieldDescriptor* const field : fields) planned.fields.push_back(plan(*field, planned.form));
  return planned;
}

}  // namespace node
