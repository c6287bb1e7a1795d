// core/etcd/peer_paths.h: the gRPC paths of the requests between members that only etcd has. server/peer_methods.h describes each.
#pragma once

#include <string_view>

#include "core/node/forwarding/paths.h"

namespace etcd::inline lockstep_internal {

inline constexpr std::string_view kPeerVersionPath = "/lockstep.etcd.Peers/Version";
inline constexpr std::string_view kPeerRenewPath = "/lockstep.etcd.Peers/RenewLease";
inline constexpr std::string_view kPeerHashPath = "/lockstep.etcd.Peers/HashKV";
inline constexpr std::string_view kPeerTimeToLivePath = "/lockstep.etcd.Peers/LeaseTimeToLive";
inline constexpr std::string_view kPeerImportPath = "/lockstep.etcd.Peers/Import";

}  // namespace etcd
