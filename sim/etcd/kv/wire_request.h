// sim/etcd/kv/wire_request.h: an operation of the workload as the request that a client sends.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/kv.pb.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/model/model.h"
#include "sim/etcd/model/validation_model.h"

namespace sim::etcd {

// A field 1000 that no version of the contract has yet. Later clients append it to their requests. It must never reach the log: members of a later
// version would apply that entry in another way than the others.
inline constexpr std::string_view kFieldOfLaterClients = "\xc2\x3e\x05later";

struct WireRequest {
  std::string_view path;
  bool is_stream = false;  // the answer comes in many messages
  std::string bytes;
  std::int64_t revision = 0;  // the lowest that is named in it; 0: none
  std::string first_value;    // of the first put that has one, in order of writing; empty: it has none
  bool is_write = false;      // goes through the log if it arrives
  Invalid invalid;            // unless every member has to refuse it like this
};

// `shown`: the newest revision that anybody has been shown, to which `back=` and `seen` refer.
WireRequest make_request(std::uint32_t client, std::uint32_t number, const KvOperation& operation, const Model& model, std::int64_t shown);

// The value of the first put that has one in a committed transaction; empty when it has none.
std::string first_value(const etcdserverpb::TxnRequest& txn);

}  // namespace sim::etcd
