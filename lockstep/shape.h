// lockstep/shape.h: describes the type of a key or a value, so that the library can decode rows without the service's templates. Nothing
// here is public API.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <ratio>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include <google/protobuf/generated_enum_reflection.h>
#include <google/protobuf/message.h>

#include "lockstep/encoding.h"

namespace lockstep::detail {

struct Shape {
  enum class Kind : std::uint8_t {
    nothing,  // has no bytes, like the key of a Value
    unknown,  // no bytes fit it
    boolean,
    integer,
    enumeration,
    duration,  // also a time point of any clock but the system's
    date,
    string,
    tuple,
    message,
  };

  Kind kind = Kind::nothing;
  bool is_signed = true;  // as it is stored; false only for some integers
  unsigned bits = 64;     // the width of an integer or an enumeration
  // The unit of a duration or a date. One of the two is 1.
  std::int64_t seconds_per_unit = 1;
  std::int64_t units_per_second = 1;
  const google::protobuf::EnumDescriptor* enumerators = nullptr;  // null unless a .proto file declares the enumeration
  const google::protobuf::Message* prototype = nullptr;
  std::vector<Shape> elements = {};  // the elements of a tuple
  std::string_view name = {};        // an element's name; only the library's own tuples have names
  std::string number_type = {};      // a schema's name for a type that is stored as a number: `uint32`, `duration(1/1000):int64`
};

template <std::integral T>
std::string integer_name() {
  if constexpr (std::is_same_v<T, bool>) return "bool";
  else return (std::is_signed_v<T> ? "int" : "uint") + std::to_string(8 * sizeof(T));
}

// Without a fixed underlying type, the compiler chooses the signedness by the enumerators, and a new one must not change the name.
template <typename T>
std::string enumeration_name() {
  using Underlying = std::underlying_type_t<T>;
  if constexpr (requires { T{Underlying{}}; }) return "enum:" + integer_name<Underlying>();
  else return "enum:" + integer_name<std::make_signed_t<Underlying>>();
}

template <typename T>
Shape shape_of_time(Shape::Kind kind) {
  using Period = typename T::period;
  const std::string type = (kind == Shape::Kind::date ? "date(" : "duration(") + std::to_string(Period::num) + "/" +
                           std::to_string(Period::den) + "):" + integer_name<typename T::rep>();
  constexpr bool kIsWholeSeconds = Period::den == 1 && Period::num <= std::giga::num;
  constexpr bool kIsWholeNanoseconds = Period::num == 1 && std::giga::num % Period::den == 0;
  if constexpr (!kIsWholeSeconds && !kIsWholeNanoseconds) return {.kind = Shape::Kind::integer, .number_type = type};
  return {.kind = kind, .seconds_per_unit = Period::num, .units_per_second = Period::den, .number_type = type};
}

template <typename T>
Shape shape_of() {
  using Kind = Shape::Kind;
  if constexpr (std::is_void_v<T>) {
    return {};
  } else if constexpr (ProtobufMessage<T>) {
    return {.kind = Kind::message, .prototype = &T::default_instance()};
  } else if constexpr (!Encodable<T>) {
    return {.kind = Kind::unknown};  // a static_assert elsewhere explains it
  } else if constexpr (std::is_same_v<T, std::string>) {
    return {.kind = Kind::string};
  } else if constexpr (std::is_same_v<T, bool>) {
    return {.kind = Kind::boolean, .is_signed = false, .bits = 1, .number_type = integer_name<T>()};
  } else if constexpr (std::integral<T>) {
    return {.kind = Kind::integer, .is_signed = std::is_signed_v<T>, .bits = 8 * sizeof(T), .number_type = integer_name<T>()};
  } else if constexpr (google::protobuf::is_proto_enum<T>::value) {
    return {.kind = Kind::enumeration,
            .bits = 8 * sizeof(T),
            .enumerators = google::protobuf::GetEnumDescriptor<T>(),
            .number_type = enumeration_name<T>()};
  } else if constexpr (std::is_enum_v<T>) {
    return {.kind = Kind::enumeration, .bits = 8 * sizeof(T), .number_type = enumeration_name<T>()};
  } else if constexpr (requires { typename T::clock; }) {
    constexpr bool kIsDate = std::is_same_v<T, std::chrono::sys_time<typename T::duration>>;
    return shape_of_time<T>(kIsDate ? Kind::date : Kind::duration);
  } else if constexpr (requires { typename T::period; }) {
    return shape_of_time<T>(Kind::duration);
  } else {
    const auto describe = [](const auto&... elements) { return std::vector<Shape>{shape_of<std::decay_t<decltype(elements)>>()...}; };
    return {.kind = Kind::tuple, .elements = std::apply(describe, T{})};
  }
}

}  // namespace lockstep::detail
