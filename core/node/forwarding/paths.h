// core/node/forwarding/paths.h: the gRPC paths of requests between members, other than Raft messages. server/peer_service.h describes each.
#pragma once

#include <string_view>

namespace node::inline lockstep_internal {

inline constexpr std::string_view kPeerLevelPath = "/lockstep.etcd.Peers/Level";
inline constexpr std::string_view kPeerUpgradePath = "/lockstep.etcd.Peers/UpgradeStatus";
inline constexpr std::string_view kPeerFinalizePath = "/lockstep.etcd.Peers/Finalize";
inline constexpr std::string_view kPeerMembersPath = "/lockstep.etcd.Peers/Members";
inline constexpr std::string_view kPeerRemovedPath = "/lockstep.etcd.Peers/Removed";
inline constexpr std::string_view kPeerChangeMemberPath = "/lockstep.etcd.Peers/ChangeMember";
inline constexpr std::string_view kPeerDamagedPath = "/lockstep.etcd.Peers/Damaged";
inline constexpr std::string_view kPeerStatePath = "/lockstep.etcd.Peers/State";
inline constexpr std::string_view kPeerReportPath = "/lockstep.etcd.Peers/RepairReport";
inline constexpr std::string_view kPeerRepairPath = "/lockstep.etcd.Peers/Repair";
inline constexpr std::string_view kPeerFencePath = "/lockstep.etcd.Peers/Fence";
inline constexpr std::string_view kPeerRestartPath = "/lockstep.etcd.Peers/Restart";
inline constexpr std::string_view kPeerLineagePath = "/lockstep.etcd.Peers/Lineage";

}  // namespace node
