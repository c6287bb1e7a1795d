#include "core/service/canonical_any.h"

#include <cstddef>
#include <memory>
#include <vector>

#include "core/api/nesting.h"
#include "core/base/wire_field.h"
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

// Reflection takes some microseconds for each message of a type with many fields.
constexpr std::size_t kSmallRequestBytesMax = 16U << 10U;
constexpr int kSmallRequestMessagesMax = 500;

struct MessageCounts {
  int all = 0;  // the count stops soon after the limit, which also limits the recursion
  int of_any = 0;
};

void count_messages(const Descriptor& type, std::string_view bytes, MessageCounts& counts) {
  if (++counts.all > kSmallRequestMessagesMax) return;
  std::string_view url;
  std::string_view value;
  for (base::wire::WireField wire; take_field(bytes, wire);) {
    if (wire.number == 1) url = wire.contents;
    if (wire.number == 2) value = wire.contents;
    const FieldDescriptor* const field = type.IsExtensionNumber(wire.number)
                                             ? type.file()->pool()->FindExtensionByNumber(&type, wire.number)
                                             : type.FindFieldByNumber(wire.number);
    if (field != nullptr && field->message_type() != nullptr) count_messages(*field->message_type(), wire.contents, counts);
  }
  if (type.well_known_type() != Descriptor::WELLKNOWNTYPE_ANY) return;
  ++counts.of_any;
  if (const Descriptor* const packed = node::type_in_any(url)) count_messages(*packed, value, counts);
}

}  // namespace

bool is_small_with_any(const Descriptor& type, std::string_view bytes) {
  if (bytes.size() > kSmallRequestBytesMax) return false;
  MessageCounts counts;
  count_messages(type, bytes, counts);
  return counts.of_any > 0 && counts.all <= kSmallRequestMessagesMax;
}

std::string with_canonical_any(const Message& prototype, std::string_view bytes) {
  const bool is_sound = lockstep::detail::NestingCheck::of(*prototype.GetDescriptor(), bytes) == lockstep::detail::Nesting::within_limits;
  return is_sound ? repacked(prototype, bytes) : std::string(bytes);
}

}  // namespace service
