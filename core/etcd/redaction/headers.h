// core/etcd/redaction/headers.h: decides by a header's name, or by a request's path, what has to be redacted.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/etcd/redaction/message.h"

namespace etcd::redaction {

// Requires: the name is in lower case.
inline bool is_secret_header(std::string_view name) {
  return name.ends_with("token") || name.ends_with("authorization") || name == "cookie" || name == "sec-websocket-protocol";
}

// What a request by HTTP/2 carries.
struct Body {
  enum class Kind : std::uint8_t { json, harmless, messages, packets };
  Kind kind = Kind::json;
  Schema schema = Schema::none;  // of messages
};

Body body_of(std::string_view path, const Placeholder& placeholder);

}  // namespace etcd::redaction
