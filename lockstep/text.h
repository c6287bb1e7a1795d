// lockstep/text.h: keys and values as text, for the simulator's reports. Nothing here is public API.
#pragma once

#include <chrono>
#include <concepts>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

#include <google/protobuf/message.h>

#include "lockstep/encoding.h"

namespace lockstep::detail {

// The results are one short line. Unpaired parentheses are escaped, because the simulator compares failures without their text in parentheses.
std::string string_text(std::string_view bytes);
std::string message_text(const google::protobuf::Message& message);
std::string duration_text(std::chrono::nanoseconds time);

template <typename T>
std::string value_text(const T& value) {
  if constexpr (ProtobufMessage<T>) {
    return message_text(value);
  } else if constexpr (std::is_same_v<T, std::string>) {
    return string_text(value);
  } else if constexpr (std::integral<T>) {
    return std::to_string(value);
  } else if constexpr (std::is_enum_v<T>) {
    return std::to_string(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (requires { value.time_since_epoch(); }) {
    return value_text(value.time_since_epoch());
  } else if constexpr (requires { value.count(); }) {
    if constexpr (std::is_same_v<T, std::chrono::nanoseconds>) return duration_text(value);
    else return std::to_string(value.count());
  } else {
    const auto join = [](const auto& first, const auto&... rest) { return (value_text(first) + ... + (", " + value_text(rest))); };
    return "<" + std::apply(join, value) + ">";
  }
}

// Returns the text of an encoded `T`. Bytes that cannot be decoded are shown as a string.
template <typename T>
std::string bytes_text(std::string_view bytes) {
  if constexpr (ProtobufMessage<T> || Encodable<T>) {
    if (T value{}; decode(bytes, value)) return value_text(value);
  }
  return string_text(bytes);
}

}  // namespace lockstep::detail
