// sim/etcd/text/message_bytes.h: helpers to serialize and to describe messages of etcd's API.
#pragma once

#include <string>
#include <string_view>

namespace sim::etcd::inline lockstep_internal {

// Serializes a message whose fields `fill` sets.
template <typename Message, typename Fill>
std::string bytes_of(Fill fill) {
  Message message;
  fill(message);
  return message.SerializeAsString();
}
template <typename Message>
std::string bytes_of() {
  return Message().SerializeAsString();
}

// Parses `bytes` and returns `words(message)`, or an empty string if parsing fails.
template <typename Message, typename Words>
std::string words_in(std::string_view bytes, Words words) {
  Message message;
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ? words(message) : std::string();
}

}  // namespace sim::etcd
