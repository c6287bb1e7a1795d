// lockstep/encoding.h: the types that tables can hold, and their bytes (docs/formats/service.md).
//
// A key is an integer, a bool, an enum, a std::string, a std::chrono duration or time point, or a std::pair or std::tuple of these. Its
// bytes sort as the key does. A value is any of these, or a protobuf message.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include <google/protobuf/message.h>

#include "lockstep/field_order.h"

namespace lockstep::detail {

// append() adds the bytes of a value to `out`, and take() removes them from the front of `in`. `is_last` means that nothing follows the
// value.
template <typename T>
struct Encoding;

template <typename T>
concept Encodable = requires { sizeof(Encoding<T>); };

template <typename T>
concept ProtobufMessage = std::derived_from<T, google::protobuf::Message>;

template <typename T>
concept GeneratedMessage = ProtobufMessage<T> && requires { T::default_instance(); };

void append_number(std::string& out, std::uint64_t number);
bool take_number(std::string_view& in, std::uint64_t& number);
// Appends the serialized message to `out`, with each map in the order of its keys.
void append_message(std::string& out, const google::protobuf::Message& message, FieldOrder order);
// A *flat* type has no field that is a message or a map, and no extensions. Returns the reflection of such a type, and otherwise null.
const google::protobuf::Reflection* reflection_if_flat(const google::protobuf::Message& message);
// As append_message(), for a message of a flat type. protobuf writes its known fields in order, so only unknown ones need sorting.
void append_flat_message(std::string& out, const google::protobuf::Message& message, const google::protobuf::Reflection& reflection,
                         FieldOrder order);
// From now on protobuf's own functions, such as Any::PackFrom(), also write maps in that order, in the whole process.
void serialize_maps_in_order();
bool parse_message(std::string_view in, google::protobuf::Message& message);

// Every width takes eight bytes, so a later version of a service may widen a type. It may not change its signedness.
template <std::integral T>
struct Encoding<T> {
  static constexpr std::uint64_t kSign = std::is_signed_v<T> ? std::uint64_t{1} << 63U : 0;
  static void append(std::string& out, T value, bool /*is_last*/) { append_number(out, static_cast<std::uint64_t>(value) ^ kSign); }
  static bool take(std::string_view& in, T& value, bool /*is_last*/) {
    std::uint64_t number = 0;
    if (!take_number(in, number)) return false;
    value = static_cast<T>(number ^ kSign);
    return static_cast<std::uint64_t>(value) == (number ^ kSign);
  }
};

// A type that is stored as a signed number.
template <typename T, typename Convert>
struct NumberEncoding {
  static void append(std::string& out, const T& value, bool is_last) { Encoding<std::int64_t>::append(out, Convert::to(value), is_last); }
  static bool take(std::string_view& in, T& value, bool is_last) {
    std::int64_t number = 0;
    if (!Encoding<std::int64_t>::take(in, number, is_last)) return false;
    value = Convert::from(number);
    return true;
  }
};

template <typename T>
  requires std::is_enum_v<T>
struct Encoding<T> : NumberEncoding<T, Encoding<T>> {
  static std::int64_t to(T value) { return static_cast<std::int64_t>(value); }
  static T from(std::int64_t number) { return static_cast<T>(number); }
};

template <std::integral Rep, typename Period>
struct Encoding<std::chrono::duration<Rep, Period>>
    : NumberEncoding<std::chrono::duration<Rep, Period>, Encoding<std::chrono::duration<Rep, Period>>> {
  static std::int64_t to(std::chrono::duration<Rep, Period> value) { return static_cast<std::int64_t>(value.count()); }
  static auto from(std::int64_t number) { return std::chrono::duration<Rep, Period>(static_cast<Rep>(number)); }
};

template <typename Clock, Encodable Unit>
struct Encoding<std::chrono::time_point<Clock, Unit>>
    : NumberEncoding<std::chrono::time_point<Clock, Unit>, Encoding<std::chrono::time_point<Clock, Unit>>> {
  static std::int64_t to(std::chrono::time_point<Clock, Unit> value) { return Encoding<Unit>::to(value.time_since_epoch()); }
  static auto from(std::int64_t number) { return std::chrono::time_point<Clock, Unit>(Encoding<Unit>::from(number)); }
};

template <>
struct Encoding<std::string> {
  static void append(std::string& out, std::string_view value, bool is_last);
  static bool take(std::string_view& in, std::string& value, bool is_last);
};

template <typename T>
struct TupleEncoding {
  static constexpr std::size_t kSize = std::tuple_size_v<T>;
  template <std::size_t kAt = 0>
  static void append(std::string& out, const T& value, bool is_last) {
    Encoding<std::tuple_element_t<kAt, T>>::append(out, std::get<kAt>(value), is_last && kAt + 1 == kSize);
    if constexpr (kAt + 1 < kSize) append<kAt + 1>(out, value, is_last);
  }
  template <std::size_t kAt = 0>
  static bool take(std::string_view& in, T& value, bool is_last) {
    if (!Encoding<std::tuple_element_t<kAt, T>>::take(in, std::get<kAt>(value), is_last && kAt + 1 == kSize)) return false;
    if constexpr (kAt + 1 < kSize) return take<kAt + 1>(in, value, is_last);
    return true;
  }
};

template <Encodable First, Encodable... Rest>
struct Encoding<std::tuple<First, Rest...>> : TupleEncoding<std::tuple<First, Rest...>> {};

template <Encodable First, Encodable Second>
struct Encoding<std::pair<First, Second>> : TupleEncoding<std::pair<First, Second>> {};

template <typename T>
std::string encode(const T& value, [[maybe_unused]] FieldOrder order = FieldOrder::by_number) {
  std::string bytes;
  if constexpr (GeneratedMessage<T>) {
    static const google::protobuf::Reflection* const kFlat = reflection_if_flat(T::default_instance());
    if (kFlat != nullptr) append_flat_message(bytes, value, *kFlat, order);
    else append_message(bytes, value, order);
  } else if constexpr (ProtobufMessage<T>) {
    append_message(bytes, value, order);
  } else if constexpr (Encodable<T>) {
    Encoding<T>::append(bytes, value, true);
  }
  return bytes;
}

template <typename T>
bool decode(std::string_view bytes, T& value) {
  if constexpr (ProtobufMessage<T>) return parse_message(bytes, value);
  else if constexpr (Encodable<T>) return Encoding<T>::take(bytes, value, true) && bytes.empty();
  return false;
}

}  // namespace lockstep::detail
