// core/etcd/forwarding/paths.h: the gRPC paths of requests between members, other than Raft messages. server/peer_service.h describes each.
#pragma once

#include <string_view>

namespace etcd {

inline constexpr std::string_view kPeerVersionPath = "/lockstep.etcd.Peers/Version";
inline constexpr std::string_view kPeerLevelPath = "/lockstep.etcd.Peers/Level";
inline constexpr std::string_view kPeerMembersPath = "/lockstep.etcd.Peers/Members";
inline constexpr std::string_view kPeerRemovedPath = "/lockstep.etcd.Peers/Removed";
inline constexpr std::string_view kPeerChangeMemberPath = "/lockstep.etcd.Peers/ChangeMember";
inline constexpr std::string_view kPeerRenewPath = "/lockstep.etcd.Peers/RenewLease";
inline constexpr std::string_view kPeerDamagedPath = "/lockstep.etcd.Peers/Damaged";
inline constexpr std::string_view kPeerHashPath = "/lockstep.etcd.Peers/HashKV";
inline constexpr std::string_view kPeerStatePath = "/lockstep.etcd.Peers/State";
inline constexpr std::string_view kPeerTimeToLivePath = "/lockstep.etcd.Peers/LeaseTimeToLive";

}  // namespace etcd
