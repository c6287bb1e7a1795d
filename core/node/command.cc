#include "core/node/command.h"

#include <google/protobuf/unknown_field_set.h>

#include "core/api/membership.pb.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/node/parse.h"

namespace node::inline lockstep_internal {

std::string encode_command(std::uint8_t kind, const google::protobuf::MessageLite& message) {
  std::string bytes;
  bytes.reserve(1 + message.ByteSizeLong());
  bytes.push_back(static_cast<char>(kind));
  ASSERT(message.AppendToString(&bytes));
  if (kind != kPublishCommand) return bytes;
  return bytes.front() + with_valid_utf8(*membershippb::Member::descriptor(), std::string_view(bytes).substr(1));
}

std::string with_valid_utf8(const google::protobuf::Descriptor& type, std::string_view message) {
  using google::protobuf::FieldDescriptor;
  google::protobuf::UnknownFieldSet fields;
  if (!parse(fields, message)) return std::string(message);
  for (int i = 0; i < fields.field_count(); ++i) {
    google::protobuf::UnknownField& field = *fields.mutable_field(i);
    const FieldDescriptor* const known = type.FindFieldByNumber(field.number());
    if (known == nullptr || field.type() != google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) continue;
    const std::string_view value = field.length_delimited();
    if (known->type() == FieldDescriptor::TYPE_STRING) field.set_length_delimited(base::to_valid_utf8(value));
    if (known->type() == FieldDescriptor::TYPE_MESSAGE) field.set_length_delimited(with_valid_utf8(*known->message_type(), value));
  }
  std::string repaired;
  static_cast<void>(fields.SerializeToString(&repaired));
  return repaired;
}

}  // namespace node
