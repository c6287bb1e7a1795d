#include "core/service/canonical_any.h"

#include <memory>
#include <set>
#include <vector>

#include "core/api/nesting.h"
#include "core/node/gateway/json_form.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

void repack_each_any(Message& message);

std::string repacked(const Message& prototype, std::string_view bytes) {
  const std::unique_ptr<Message> message(prototype.New());
  if (!lockstep::detail::parse_message(bytes, *message)) return std::string(bytes);
  repack_each_any(*message);
  return lockstep::detail::encode(*message);
}

void repack_each_any(Message& message) {
  const Descriptor& type = *message.GetDescriptor();
  const google::protobuf::Reflection& access = *message.GetReflection();
  if (type.well_known_type() == Descriptor::WELLKNOWNTYPE_ANY) {
    const FieldDescriptor* const value = type.FindFieldByNumber(2);
    const Descriptor* const packed = node::type_in_any(access.GetString(message, type.FindFieldByNumber(1)));
    if (packed == nullptr) return;
    const Message& prototype = *google::protobuf::MessageFactory::generated_factory()->GetPrototype(packed);
    return access.SetString(&message, value, repacked(prototype, access.GetString(message, value)));
  }
  std::vector<const FieldDescriptor*> fields;
  access.ListFields(message, &fields);
  for (const FieldDescriptor* const field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) repack_each_any(*access.MutableMessage(&message, field));
    for (int i = 0; field->is_repeated() && i < access.FieldSize(message, field); ++i)
      repack_each_any(*access.MutableRepeatedMessage(&message, field, i));
  }
}

bool reaches_any(const Descriptor& type, std::set<std::string_view>& visited) {
  if (!visited.insert(type.full_name()).second) return false;
  if (type.well_known_type() == Descriptor::WELLKNOWNTYPE_ANY || type.extension_range_count() > 0) return true;
  for (int i = 0; i < type.field_count(); ++i) {
    const Descriptor* const inner = type.field(i)->message_type();
    if (inner != nullptr && reaches_any(*inner, visited)) return true;
  }
  return false;
}

}  // namespace

bool may_contain_any(const Descriptor& type) {
  std::set<std::string_view> visited;
  return reaches_any(type, visited);
}

std::string with_canonical_any(const Message& prototype, std::string_view bytes) {
  const bool is_sound = lockstep::detail::NestingCheck::of(*prototype.GetDescriptor(), bytes) == lockstep::detail::Nesting::within_limits;
  return is_sound ? repacked(prototype, bytes) : std::string(bytes);
}

}  // namespace service
