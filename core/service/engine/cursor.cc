#include "core/service/engine/cursor.h"

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <variant>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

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

// A service's constructor has made protobuf write maps in order. Unlike SerializeAsString(), this accepts a missing required field.
std::string serialized(const Message& message) { return message.SerializePartialAsString(); }

std::string without_field(std::string_view message, int number) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(message.data()), static_cast<int>(message.size()));
  std::string rest;
  for (std::size_t begin = 0; begin < message.size();) {
    const std::uint32_t tag = input.ReadTag();
    if (!WireFormatLite::SkipField(&input, tag)) return rest.append(message.substr(begin));
    const auto end = static_cast<std::size_t>(input.CurrentPosition());
    if (WireFormatLite::GetTagFieldNumber(tag) != number) rest.append(message.substr(begin, end - begin));
    begin = end;
  }
  return rest;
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

Outcome run_cursor(const Method& method, Write& at, Message& request, std::string& response, std::string& moved) {
  const auto misuse = [&method](const std::string& what) { return Error{Code::internal, "lockstep: the cursor " + method.name + what}; };
  const std::unique_ptr<Message> message(method.response->New());
  const std::string before = serialized(request);
  Outcome outcome = method.cursor(at, request, *message);
  if (method.is_long && std::holds_alternative<Wait>(outcome)) return misuse(" is a long read, so it must return End() instead of waiting");
  if (!is_success(outcome) && !std::holds_alternative<Skip>(outcome)) return outcome;

  const std::string& field = method.position_field;
  std::string after = serialized(request);
  if (after == before) return misuse(" did not move; it must change `" + field + "` in its request");
  const int number = request.GetDescriptor()->FindFieldByName(field)->number();
  if (without_field(after, number) != without_field(before, number)) {
    return misuse(" changed more of its request than `" + field +
                  "`, so it could not be resumed; make that field a message with all of its state");
  }
  moved = std::move(after);
  if (!is_success(outcome)) return outcome;
  copy_position(request, *message, field);
  append_message(response, *message, FieldOrder::unknown_last);
  return outcome;
}

}  // namespace lockstep::detail
