// core/etcd/tracing/request_key.h: extracts the first key from a serialized request.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcd::inline lockstep_internal {

struct RequestKey {
  std::string name;  // for a range, its first key
  bool is_write = false;
};

// `bytes` may be a truncated request. Returns nullopt if the method has no keys, or if `bytes` contains none.
std::optional<RequestKey> request_key(std::string_view path, std::string_view bytes);

}  // namespace etcd
