// core/node/gateway/json_reader.h: parses JSON into messages, as etcd's gateway does (behaviour reference §10.3).
//
// Protobuf's C++ library differs from etcd, which rejects a duplicate field and ignores unknown enum names.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message.h>

namespace node::inline lockstep_internal {

// What is wrong, and where; empty: nothing. Requires: well_formed_json(), and an empty message.
std::string read_json(std::string_view json, google::protobuf::Message& message);

}  // namespace node
