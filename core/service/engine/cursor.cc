#include "core/service/engine/cursor.h"

#include <memory>
#include <variant>

#include <google/protobuf/descriptor.h>

#include "lockstep/encoding.h"

namespace lockstep::detail {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

bool can_hold_position(const FieldDescriptor& field) {
  const FieldDescriptor::CppType type = field.cpp_type();
  return !field.is_repeated() && (type == FieldDescriptor::CPPTYPE_INT64 || type == FieldDescriptor::CPPTYPE_UINT64 ||
                                  type == FieldDescriptor::CPPTYPE_STRING || type == FieldDescriptor::CPPTYPE_MESSAGE);
}

}  // namespace

std::string check_position(const google::protobuf::Descriptor& request, const google::protobuf::Descriptor& response,
                           const std::string& field) {
  const FieldDescriptor* const asked = request.FindFieldByName(field);
  const FieldDescriptor* const sent = response.FindFieldByName(field);
  if (asked == nullptr || sent == nullptr) {
    return "is a cursor, so " + std::string(request.full_name()) + " and " + std::string(response.full_name()) +
           " both need a field named `" + field + "`; add it, or name another with position_field()";
  }
  if (can_hold_position(*asked) && can_hold_position(*sent) && asked->type() == sent->type() &&
      asked->message_type() == sent->message_type()) {
    return {};
  }
  return "is a cursor, so its field `" + field + "` needs the same type in both messages: a 64-bit integer, string, bytes or a message";
}

void copy_position(const Message& from, Message& to, const std::string& field) {
  const FieldDescriptor* const source = from.GetDescriptor()->FindFieldByName(field);
  const FieldDescriptor* const target = to.GetDescriptor()->FindFieldByName(field);
  const google::protobuf::Reflection& reader = *from.GetReflection();
  const google::protobuf::Reflection& writer = *to.GetReflection();
  const FieldDescriptor::CppType type = source->cpp_type();
  if (!reader.HasField(from, source)) writer.ClearField(&to, target);
  else if (type == FieldDescriptor::CPPTYPE_INT64) writer.SetInt64(&to, target, reader.GetInt64(from, source));
  else if (type == FieldDescriptor::CPPTYPE_UINT64) writer.SetUInt64(&to, target, reader.GetUInt64(from, source));
  else if (type == FieldDescriptor::CPPTYPE_STRING) writer.SetString(&to, target, reader.GetString(from, source));
  else writer.MutableMessage(&to, target)->CopyFrom(reader.GetMessage(from, source));
}

Outcome run_cursor(const Method& method, Write& at, Message& request, std::string& response) {
  const std::unique_ptr<Message> changed(request.New());
  const std::unique_ptr<Message> message(method.response->New());
  changed->CopyFrom(request);
  Outcome outcome = method.cursor(at, *changed, *message);
  if (!is_success(outcome) && !std::holds_alternative<Skip>(outcome)) return outcome;
  const std::string& field = method.position_field;
  const std::string before = encode(request, FieldOrder::unknown_last);
  const std::string after = encode(*changed, FieldOrder::unknown_last);
  if (after == before) {
    return Error{Code::internal, "lockstep: the cursor " + method.name + " did not move; it must change `" + field + "` in its request"};
  }
  copy_position(*changed, request, field);
  if (after != encode(request, FieldOrder::unknown_last)) {
    return Error{Code::internal, "lockstep: the cursor " + method.name + " changed more of its request than `" + field +
                                     "`, so it could not be resumed; make that field a message with all of its state"};
  }
  copy_position(request, *message, field);
  if (is_success(outcome)) append_message(response, *message, FieldOrder::unknown_last);
  return outcome;
}

}  // namespace lockstep::detail
