#include "core/service/request/unknown_fields.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/unknown_field_set.h>

#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

bool may_have_unknown_fields(const google::protobuf::Message& message, const google::protobuf::Reflection* flat);

// Requires: the field's type is a message.
bool may_have_unknown_fields_in(const google::protobuf::Message& message, const google::protobuf::Reflection& reflection,
                                const google::protobuf::FieldDescriptor* field) {
  if (!field->is_repeated())
    return reflection.HasField(message, field) && may_have_unknown_fields(reflection.GetMessage(message, field), nullptr);

  const int count = reflection.FieldSize(message, field);
  if (count == 0) return false;
  if (field->is_map()) return true;  // reflection would copy it into a list
  const google::protobuf::Reflection* const flat = lockstep::detail::reflection_if_flat(reflection.GetRepeatedMessage(message, field, 0));
  for (int i = 0; i < count; ++i) {
    if (may_have_unknown_fields(reflection.GetRepeatedMessage(message, field, i), flat)) return true;
  }
  return false;
}

// The parser has limited the depth.
bool may_have_unknown_fields(const google::protobuf::Message& message, const google::protobuf::Reflection* flat) {
  if (flat != nullptr) return !flat->GetUnknownFields(message).empty();
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (type.extension_range_count() > 0 || !reflection.GetUnknownFields(message).empty()) return true;
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->message_type() != nullptr && may_have_unknown_fields_in(message, reflection, type.field(i))) return true;
  }
  return false;
}

}  // namespace

void discard_unknown_fields(google::protobuf::Message& message, const google::protobuf::Reflection* flat) {
  if (may_have_unknown_fields(message, flat)) message.DiscardUnknownFields();
}

}  // namespace service
