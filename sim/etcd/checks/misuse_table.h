// sim/etcd/checks/misuse_table.h: requests that no stock client sends, each with the one answer that a member may give (docs/etcd/).
//
// None of them changes anything, and no answer depends on what the store holds.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/rpc/status.h"

namespace sim::etcd {

struct GrpcMisuse {
  std::string_view path;
  std::string request;
  rpc::Status status;
  std::vector<std::string_view> answers = {};  // of a good status: the first message is one of these. None: it may be any
  std::vector<std::pair<std::string, std::string>> metadata = {};
  std::size_t missing_bytes = 0;  // the request says that it is longer by so much
};

struct HttpMisuse {
  std::string request;  // all its bytes
  int status = 0;
  std::string_view in_body = {};
};

struct Misuse {
  std::string_view name;  // one word
  std::variant<GrpcMisuse, HttpMisuse> what;
};

const std::vector<Misuse>& misuses();

}  // namespace sim::etcd
