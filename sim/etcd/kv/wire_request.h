// sim/etcd/kv/wire_request.h: converts a workload operation to the request that a client sends.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/kv.pb.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/model/model.h"
#include "sim/etcd/model/validation_model.h"

namespace sim::etcd::inline lockstep_internal {

// Field 1000, which no version of the API defines yet. Simulated newer clients append it to their requests. It must never reach the log,
// because newer members would apply that entry differently from the others.
inline constexpr std::string_view kFieldOfLaterClients = "\xc2\x3e\x05later";

struct WireRequest {
  std::string_view path;
  bool is_stream = false;  // the response consists of several messages
  std::string bytes;
  std::int64_t revision = 0;  // the lowest revision that the request names; 0: none
  std::string first_value;    // of the first put with a value, in message order; empty: none
  bool is_write = false;      // goes through the log if a member receives it
  Invalid invalid;            // if set, the error with which every member must reject it
};

// `shown` is the newest revision that any client has seen. `back=` and `seen` refer to it.
WireRequest make_request(std::uint32_t client, std::uint32_t number, const KvOperation& operation, const Model& model, std::int64_t shown);

// The value of the first put with a value in a committed transaction; empty if there is none.
std::string first_value(const etcdserverpb::TxnRequest& txn);

}  // namespace sim::etcd
