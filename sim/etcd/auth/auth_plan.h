// sim/etcd/auth/auth_plan.h: what a client of a run does as somebody, as lines of a trace.
//
//   as u1 put p3 40 prev           as the user `u1`, who logs in before if he has to: anything that operation.h knows
//   as cert:u2 get p0 *            as whom his certificate names, which is the same in all lines of a client
//   as nobody get p3               without either
//
//   as u1 login w2                 with this password, whatever is right; `forget` forgets the token, `move` goes to another member
//   as u1 watch p3 [END]           asks for a watcher, and leaves
//   as u1 lease-grant 901 5        an id and a time in seconds; lease-revoke ID, lease-keep ID, lease-look ID [keys], lease-list
//   as u1 members                  and alarms, member-status
//   as root user-add u3 w1         with a password, or with `none`; user-delete USER, password USER PASSWORD, user-grant USER ROLE,
//                                  user-revoke USER ROLE, user-get USER, user-list
//   as root role-add r1            role-delete ROLE, permit ROLE read|write|both KEY [END], forbid ROLE KEY [END], role-get ROLE, role-list
//   as root enable                 and disable, status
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

namespace sim::etcd {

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
  std::string user;  // of whom it is known who he is
  AuthVerb verb = AuthVerb::kv;
  std::vector<std::string> words;  // behind the verb
  KvOperation operation;           // of kv
};

std::string to_text(const AuthLine& line);
// nullopt: the line is something else. invalid: it looks like one, and is none.
base::Result<std::optional<AuthLine>> parse_auth_line(std::string_view text);

// Adds to one plan in four up to two operators who change users and roles, and up to four clients who are known as some of them, after those that there
// are: what they do while things go wrong, and in the calm, at `last`. Nothing that was drawn before is drawn otherwise. Requires: all else of the plan
// is there.
void draw_users(io::sim::Decisions& decisions, base::Duration last, Plan& plan);

}  // namespace sim::etcd
