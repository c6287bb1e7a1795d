// core/etcd/tracing/request_key.h: the key that a request names first.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcd {

struct RequestKey {
  std::string name;  // of a range its begin
  bool is_write = false;
};

// `bytes` may be the begin of the request alone. Nothing: it is none for keys, or names none in there.
std::optional<RequestKey> asked_key(std::string_view path, std::string_view bytes);

}  // namespace etcd
