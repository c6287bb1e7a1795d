// sim/etcd/checks/misuse_table.h: requests that no standard client sends, each with the response that a member must give (docs/etcd/).
//
// None of the requests changes anything, and no response depends on the contents of the store.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/rpc/status.h"

namespace sim::etcd::inline lockstep_internal {

struct GrpcMisuse {
  std::string_view path;
  std::string request;
  rpc::Status status;
  std::vector<std::string_view> answers = {};  // with status OK, the allowed first messages; empty allows any
  std::vector<std::pair<std::string, std::string>> metadata = {};
  std::size_t missing_bytes = 0;  // the length prefix overstates the message by this many bytes
};

struct HttpMisuse {
  std::string request;  // the raw bytes
  int status = 0;
  std::string_view in_body = {};
  std::pair<std::string_view, std::string_view> header = {};  // a header that the response must have, and its value
};

struct Misuse {
  std::string_view name;  // one word
  std::variant<GrpcMisuse, HttpMisuse> what;
  // The request is a membership change that must be rejected as long as the membership stays the same. An unhealthy cluster may postpone
  // that decision indefinitely.
  bool needs_fixed_group = false;
};

const std::vector<Misuse>& misuses();

}  // namespace sim::etcd
