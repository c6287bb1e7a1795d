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
  std::pair<std::string_view, std::string_view> header = {};  // that the answer has, with its value
};

struct Misuse {
  std::string_view name;  // one word
  std::variant<GrpcMisuse, HttpMisuse> what;
  // It asks for a change of the group that has to be refused while the group stays as it is. A group in poor health may put that off for ever.
  bool needs_fixed_group = false;
};

const std::vector<Misuse>& misuses();

}  // namespace sim::etcd
