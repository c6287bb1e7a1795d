// core/etcd/state/apply_auth.h: applies logins, and the commands that change users, roles and whether authentication is enabled
// (behaviour reference §6.2).
//
// Each command is one atomic entry of the store. A refused command changes nothing.
#pragma once

#include <memory>
#include <string>

#include "core/api/auth.pb.h"
#include "core/api/auth_record.pb.h"
#include "core/base/ids.h"
#include "core/etcd/answer.h"
#include "core/etcd/state/entry_run.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/open_store.h"
#include "core/etcd/state/users.h"

namespace etcd::inline lockstep_internal {

Refusal change(Users& users, const etcdserverpb::AuthEnableRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthDisableRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthUserAddRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthUserDeleteRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthUserChangePasswordRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthUserGrantRoleRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthUserRevokeRoleRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthRoleAddRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthRoleGrantPermissionRequest& request);
Refusal change(Users& users, const etcdserverpb::AuthRoleRevokePermissionRequest& request);

// A role may have any number of permissions and users, so deleting it may take several turns (entry_run.h).
Refusal refused_by(const Users& users, const etcdserverpb::AuthRoleDeleteRequest& request);
std::unique_ptr<KeyEntry> make_entry(OpenStore& store, const etcdserverpb::AuthRoleDeleteRequest& request, const Header& header,
                                     bool is_answered);

// Applies the login at log index `at`, and writes its simple token into `token`. Fails with `auth_old_revision` if users or roles have
// changed since the password was checked.
Refusal log_in(const Users& users, const lockstep::records::Login& login, base::LogIndex at, std::string& token);

}  // namespace etcd
