// sim/node/client/stock_library.h: selects the client library that a simulated client imitates (docs/internals/oracles.md).
//
// The models follow client/v3 3.7.1 with grpc-go 1.82.1, python-etcd3 0.12.0, and etcd3 1.1.2 with @grpc/grpc-js 1.14.7. They send no
// keepalive pings; core/rpc/ping_policy_test.cc covers those.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/rpc/client.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

enum class Library : std::uint8_t {
  own,     // unmodified core/rpc
  go,      // clientv3 on grpc-go
  python,  // python-etcd3
  node,    // etcd3 on grpc-js
};

// A size of the plan. Client 0 uses the library with this number, and later clients use the following ones in rotation. Without this size
// all clients use `own`.
inline constexpr std::string_view kFirstLibrary = "first_client_library";
inline constexpr std::uint32_t kDefaultWindowBytes = 65'535;  // RFC 9113 §6.9.2

// Adds that size in half of the seeds.
void draw_libraries(io::sim::Decisions& decisions, Plan& plan);
Library library_of(const Plan& plan, std::uint32_t client);

rpc::ChannelOptions channel_options_of(Library library);

}  // namespace sim
