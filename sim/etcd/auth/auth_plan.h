// sim/etcd/auth/auth_plan.h: the plan lines of clients that act as a user.
//
//   as u1 put p3 40 prev           any operation of operation.h as the user `u1`; the client logs in first if necessary
//   as cert:u2 get p0 *            as the user in the client's certificate, which is the same in all of its lines
//   `as nobody get p3`             without a token or a certificate
//
//   as u1 login w2                 logs in with this password, right or wrong; `forget` drops the token, `move` switches members
//   as u1 watch p3 [END]           creates a watcher, and closes the stream
//   as u1 lease-grant 901 5        an ID and a TTL in seconds; also lease-revoke ID, lease-keep ID, lease-look ID [keys], lease-list
//   as u1 members                  also alarms, member-status
//   as root user-add u3 w1         with a password, or with `none`; also user-delete USER, password USER PASSWORD, user-grant USER ROLE,
//                                  user-revoke USER ROLE, user-get USER, user-list
//   as root role-add r1            also role-delete ROLE, permit ROLE read|write|both KEY [END], forbid ROLE KEY [END], role-get ROLE,
//                                  role-list
//   as root enable                 also disable, status
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/sim/decisions.h"
#include "sim/etcd/kv/operation.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

enum class AuthVerb : std::uint8_t {
  kv,  // the line is an operation on keys and values
  login,
  forget,
  move,
  watch,
  lease_grant,
  lease_revoke,
  lease_keep,
  lease_look,
  lease_list,
  members,
  alarms,
  member_status,
  enable,
  disable,
  status,
  user_add,
  user_delete,
  password,
  user_grant,
  user_revoke,
  user_get,
  user_list,
  role_add,
  role_delete,
  permit,
  forbid,
  role_get,
  role_list,
};

enum class KnownBy : std::uint8_t { nothing, password, certificate };

struct AuthLine {
  KnownBy known_by = KnownBy::nothing;
  std::string user;  // empty for an anonymous line
  AuthVerb verb = AuthVerb::kv;
  std::vector<std::string> words;  // the verb's arguments
  KvOperation operation;           // for AuthVerb::kv
};

std::string to_text(const AuthLine& line);
// Returns nullopt for a line of another kind, and Code::invalid for a malformed line of this kind.
base::Result<std::optional<AuthLine>> parse_auth_line(std::string_view text);

// In one plan of four, appends up to two operators that change users and roles, and up to four clients that act as those users. They act
// during the faults, and again at `last` in the recovery phase. Earlier draws do not change. Requires: the rest of the plan is complete.
void draw_users(io::sim::Decisions& decisions, base::Duration last, Plan& plan);

}  // namespace sim::etcd
