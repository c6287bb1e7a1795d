// core/etcd/command.h: what etcd's state machine is told through the log (docs/formats/etcd-command.md).
//
// One byte says which, then a message of the contract follows. Only fields that this version knows travel: a
// field that a newer member would understand and an older one would not must never decide what an entry does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/message_lite.h>

#include "core/node/command.h"
#include "core/node/level.h"

namespace etcd::inline lockstep_internal {

enum class CommandKind : std::uint8_t {
  put = 1,                // etcdserverpb.PutRequest
  delete_range = 2,       // etcdserverpb.DeleteRangeRequest
  publish_member = node::kPublishCommand,  // membershippb.Member: what a member says about itself once it runs
  txn = 4,                // etcdserverpb.TxnRequest that may write
  compact = 5,            // etcdserverpb.CompactionRequest; `physical` is its sender's matter
  set_cluster_version = 6,  // membershippb.ClusterVersionSetRequest, from a leader
  lease_grant = 7,        // etcdserverpb.LeaseGrantRequest: its proposer has chosen the id and raised the TTL
  lease_revoke = 8,       // etcdserverpb.LeaseRevokeRequest
  lease_checkpoint = 9,   // etcdserverpb.LeaseCheckpointRequest, from a leader
  raise_level = node::kRaiseLevelCommand,  // lockstep.FeatureLevel, from a leader
  alarm = node::kAlarmCommand,  // etcdserverpb.AlarmRequest that activates or deactivates
  auth_enable = 12,       // from here on the etcdserverpb.Auth…Request of that name
  auth_disable = 13,
  user_add = 14,              // passwords are hashes
  user_delete = 15,
  user_change_password = 16,  // likewise
  user_grant_role = 17,
  user_revoke_role = 18,
  role_add = 19,
  role_delete = 20,
  role_grant_permission = 21,
  role_revoke_permission = 22,
  login = 23,      // lockstep.records.Login
  downgrade = 24,  // membershippb.DowngradeInfoSetRequest: begins one, or ends it
  standby_step = 25,     // lockstep.standby.Step, from a leader
  standby_control = 26,  // lockstep.standby.ControlRequest
};
inline constexpr CommandKind kLastCommandKind = CommandKind::standby_control;

// Metrics count reads like commands.
enum class TimedRead : std::uint8_t { range = 0, txn = 255 };  // no kind of command has these numbers

// Whether it changes keys, leases or users, which a standby takes only from its source.
bool changes_data(CommandKind kind);

// etcd's names for its log commands. Commands that only Lockstep has are named in the same style.
std::string_view name_of(CommandKind kind);

// As node::encode_command().
inline std::string encode_command(CommandKind kind, const google::protobuf::MessageLite& message) {
  return node::encode_command(static_cast<std::uint8_t>(kind), message);
}

struct CommandView {
  CommandKind kind;
  std::string_view message;
};
// nullopt: of no kind that this version knows.
std::optional<CommandView> decode_command(std::string_view bytes);

}  // namespace etcd
