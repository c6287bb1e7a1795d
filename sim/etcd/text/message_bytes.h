// sim/etcd/text/message_bytes.h: a message of the contract as bytes, and what it says when it is read.
#pragma once

#include <string>
#include <string_view>

namespace sim::etcd {

// With its fields filled by `fill`.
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

// What `words` says of it; empty: it cannot be read.
template <typename Message, typename Words>
std::string words_in(std::string_view bytes, Words words) {
  Message message;
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ? words(message) : std::string();
}

}  // namespace sim::etcd
