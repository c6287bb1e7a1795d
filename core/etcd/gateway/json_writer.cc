#include "core/etcd/gateway/json_writer.h"

#include <charconv>
#include <cstddef>
#include <vector>

#include <google/protobuf/descriptor.h>

#include "core/base/assert.h"
#include "core/etcd/validation.h"
#include "core/rpc/base64.h"

namespace etcd {
namespace {

using google::protobuf::EnumValueDescriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

template <typename Int>
void append_number(std::string& out, Int number) {
  char digits[24];
  const std::to_chars_result end = std::to_chars(std::begin(digits), std::end(digits), number);
  out.append(digits, end.ptr);
}
// Of 64 bits: other languages' numbers have fewer.
template <typename Int>
void append_long(std::string& out, Int number) {
  out.push_back('"');
  append_number(out, number);
  out.push_back('"');
}

void append_bytes(std::string& out, std::string_view bytes) {
  out.push_back('"');
  out.append(rpc::base64_encode(bytes)).append((3 - bytes.size() % 3) % 3, '=');
  out.push_back('"');
}

void append_enum(std::string& out, const FieldDescriptor& field, int number) {
  const EnumValueDescriptor* const value = field.enum_type()->FindValueByNumber(number);
  if (value == nullptr) return append_number(out, number);
  out.append("\"").append(value->name()).append("\"");
}

// `index` is of a repeated field.
void append_value(std::string& out, const Message& message, const FieldDescriptor& field, int index) {
  const Reflection& reflection = *message.GetReflection();
  const bool is_part = field.is_repeated();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return append_json(out, is_part ? reflection.GetRepeatedMessage(message, &field, index) : reflection.GetMessage(message, &field));
    case FieldDescriptor::CPPTYPE_INT32:
      return append_number(out, is_part ? reflection.GetRepeatedInt32(message, &field, index) : reflection.GetInt32(message, &field));
    case FieldDescriptor::CPPTYPE_UINT32:
      return append_number(out, is_part ? reflection.GetRepeatedUInt32(message, &field, index) : reflection.GetUInt32(message, &field));
    case FieldDescriptor::CPPTYPE_INT64:
      return append_long(out, is_part ? reflection.GetRepeatedInt64(message, &field, index) : reflection.GetInt64(message, &field));
    case FieldDescriptor::CPPTYPE_UINT64:
      return append_long(out, is_part ? reflection.GetRepeatedUInt64(message, &field, index) : reflection.GetUInt64(message, &field));
    case FieldDescriptor::CPPTYPE_BOOL:
      out.append((is_part ? reflection.GetRepeatedBool(message, &field, index) : reflection.GetBool(message, &field)) ? "true" : "false");
      return;
    case FieldDescriptor::CPPTYPE_ENUM:
      return append_enum(out, field,
                         is_part ? reflection.GetRepeatedEnumValue(message, &field, index) : reflection.GetEnumValue(message, &field));
    case FieldDescriptor::CPPTYPE_STRING: {
      std::string scratch;
      const std::string& text = is_part ? reflection.GetRepeatedStringReference(message, &field, index, &scratch)
                                        : reflection.GetStringReference(message, &field, &scratch);
      return field.type() == FieldDescriptor::TYPE_BYTES ? append_bytes(out, text) : append_json_text(out, text);
    }
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT: break;
  }
  ASSERT(false && "no message of etcd's has one");
}

}  // namespace

void append_json_text(std::string& out, std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view kNames = "\"\\bfnrt";
  const bool is_whole = is_utf8(text);
  out.push_back('"');
  while (!text.empty()) {
    const char c = text.front();
    std::size_t size = 1;
    if (const std::size_t at = kEscaped.find(c); at != std::string_view::npos) {
      out.append({'\\', kNames[at]});
    } else if (const auto byte = static_cast<unsigned char>(c); byte < 0x20) {
      out.append("\\u00").append({kDigits[byte >> 4U], kDigits[byte & 15U]});
    } else if (is_whole || byte < 0x80) {
      out.push_back(c);
    } else if (size = base::utf8_length(text); size > 0) {
      out.append(text.substr(0, size));
    } else {
      out.append(base::kReplacementCharacter);
      size = 1;
    }
    text.remove_prefix(size);
  }
  out.push_back('"');
}

void append_json(std::string& out, const Message& message) {
  const Reflection& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);  // those that say something, by their numbers
  out.push_back('{');
  for (const FieldDescriptor* const field : fields) {
    if (out.back() != '{') out.push_back(',');
    out.append("\"").append(field->name()).append("\":");
    if (!field->is_repeated()) {
      append_value(out, message, *field, 0);
      continue;
    }
    out.push_back('[');
    for (int i = 0, size = reflection.FieldSize(message, field); i < size; ++i) {
      if (i > 0) out.push_back(',');
      append_value(out, message, *field, i);
    }
    out.push_back(']');
  }
  out.push_back('}');
}

}  // namespace etcd
