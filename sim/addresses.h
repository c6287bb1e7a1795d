// sim/addresses.h: where the members of a run are to be found.
#pragma once

#include <cstdint>
#include <string>

#include "io/network.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

inline constexpr std::uint16_t kAdminPort = 2378;  // stands for the administration socket
inline constexpr std::uint16_t kClientPort = 2379;
inline constexpr std::uint16_t kPeerPort = 2380;  // of the first place; a member may move to others on its machine, port by port
inline constexpr std::uint16_t kCollectorPort = 4317;  // of spans, on a client's machine

inline io::Address collector_address(std::uint32_t client) { return {"c" + std::to_string(client), kCollectorPort}; }
inline io::Address admin_address(std::uint32_t member) { return {member_name(member), kAdminPort}; }
inline io::Address client_address(std::uint32_t member) { return {member_name(member), kClientPort}; }
inline io::Address peer_address(std::uint32_t member, std::uint32_t place = 0) {
  return {member_name(member), static_cast<std::uint16_t>(kPeerPort + place)};
}
inline std::string client_url(std::uint32_t member) { return "http://" + member_name(member) + ":" + std::to_string(kClientPort); }
inline std::string peer_url(std::uint32_t member, std::uint32_t place = 0) {
  return "http://" + member_name(member) + ":" + std::to_string(kPeerPort + place);
}

}  // namespace sim
