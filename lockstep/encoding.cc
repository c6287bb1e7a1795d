#include "lockstep/encoding.h"

#include <array>
#include <limits>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/unknown_field_set.h>

namespace lockstep::detail {

void append_number(std::string& out, std::uint64_t number) {
  std::array<char, sizeof number> bytes{};
#pragma GCC unroll 8
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(number >> (56 - 8 * i));
  out.append(bytes.data(), bytes.size());
}

bool take_number(std::string_view& in, std::uint64_t& number) {
  if (in.size() < sizeof(number)) return false;
  for (std::size_t i = 0; i < sizeof(number); ++i) number = number << 8U | static_cast<std::uint8_t>(in[i]);
  in.remove_prefix(sizeof(number));
  return true;
}

void append_message(std::string& out, const google::protobuf::Message& message, FieldOrder order) {
  const std::size_t begin = out.size();
  const std::size_t size = message.ByteSizeLong();
  out.resize(begin + size);
  if (size == 0 || size > std::numeric_limits<int>::max()) return;  // a row or a response of that size is refused later
  google::protobuf::io::ArrayOutputStream array(out.data() + begin, static_cast<int>(size));
  google::protobuf::io::CodedOutputStream stream(&array);
  stream.SetSerializationDeterministic(true);
  message.SerializeWithCachedSizes(&stream);
  stream.Trim();  // the stream buffers the last bytes
  if (order == FieldOrder::by_number) sort_fields(*message.GetDescriptor(), {out.data() + begin, size});
}

const google::protobuf::Reflection* reflection_if_flat(const google::protobuf::Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->message_type() != nullptr) return nullptr;
  }
  return type.extension_range_count() == 0 ? message.GetReflection() : nullptr;
}

void append_flat_message(std::string& out, const google::protobuf::Message& message, const google::protobuf::Reflection& reflection,
                         FieldOrder order) {
  if (!reflection.GetUnknownFields(message).empty()) return append_message(out, message, order);
  const std::size_t begin = out.size();
  const std::size_t size = message.ByteSizeLong();
  out.resize(begin + size);
  if (size > std::numeric_limits<int>::max()) return;  // as in append_message()
  static_cast<void>(message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(out.data() + begin)));
}

// protobuf offers its process-wide switch only to friends, and nothing else reaches a handler's call of PackFrom(). An explicit
// instantiation may name a private member. If a release of protobuf removes the function, this no longer compiles.
template <void (*kSwitchOn)()>
struct DeterministicDefault {
  friend void switch_on_deterministic_default() { kSwitchOn(); }
};
template struct DeterministicDefault<&google::protobuf::io::CodedOutputStream::SetDefaultSerializationDeterministic>;
void switch_on_deterministic_default();

void serialize_maps_in_order() { switch_on_deterministic_default(); }

bool parse_message(std::string_view in, google::protobuf::Message& message) {
  return in.size() <= std::numeric_limits<int>::max() && message.ParseFromArray(in.data(), static_cast<int>(in.size()));
}

// Unless the string is last, each zero byte becomes 00 FF, and 00 01 ends it.
void Encoding<std::string>::append(std::string& out, std::string_view value, bool is_last) {
  if (is_last) return static_cast<void>(out.append(value));
  for (const char byte : value) {
    out.push_back(byte);
    if (byte == '\0') out.push_back('\xff');
  }
  out.append({'\0', '\1'});
}

bool Encoding<std::string>::take(std::string_view& in, std::string& value, bool is_last) {
  value.clear();
  if (is_last) {
    value = std::exchange(in, {});
    return true;
  }
  for (std::size_t zero = in.find('\0'); zero != std::string_view::npos && zero + 1 < in.size(); zero = in.find('\0')) {
    const char mark = in[zero + 1];
    value.append(in.substr(0, zero));
    in.remove_prefix(zero + 2);
    if (mark != '\xff') return mark == '\1';
    value.push_back('\0');
  }
  return false;
}

}  // namespace lockstep::detail
