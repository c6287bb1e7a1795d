#include "core/etcd/auth/auth_service.h"

#include <type_traits>

#include "core/etcd/command.h"
#include "core/etcd/errors.h"
#include "storage/bbolt/page.h"

namespace etcd::inline lockstep_internal {

namespace {

// In UserAdd, etcd hashes an empty password like any other. In UserChangePassword, an empty password means that the request has the hash.
bool is_hashed_here(const etcdserverpb::AuthUserAddRequest& request) { return !request.options().no_password(); }
bool is_hashed_here(const etcdserverpb::AuthUserChangePasswordRequest& request) { return !request.password().empty(); }

// The name of a user or role is a key in a backup, so a longer one would make every backup fail.
template <typename Request>
bool adds_long_name(const Request& request) {
  if constexpr (std::is_same_v<Request, etcdserverpb::AuthUserAddRequest> || std::is_same_v<Request, etcdserverpb::AuthRoleAddRequest>) {
    return request.name().size() > bbolt::kKeyBytesMax;
  }
  return false;
}

}  // namespace

AuthService::AuthService(ServiceContext& context, PasswordQueue& passwords)
    : auth_{context, passwords},
      authenticate_(auth_),
      status_(context),
      user_get_(context),
      user_list_(context),
      role_get_(context),
      role_list_(context),
      user_add_(auth_, CommandKind::user_add),
      user_change_password_(auth_, CommandKind::user_change_password),
      enable_(auth_, CommandKind::auth_enable),
      disable_(auth_, CommandKind::auth_disable),
      user_delete_(auth_, CommandKind::user_delete),
      user_grant_role_(auth_, CommandKind::user_grant_role),
      user_revoke_role_(auth_, CommandKind::user_revoke_role),
      role_add_(auth_, CommandKind::role_add),
      role_delete_(auth_, CommandKind::role_delete),
      role_grant_permission_(auth_, CommandKind::role_grant_permission),
      role_revoke_permission_(auth_, CommandKind::role_revoke_permission) {}

void AuthService::add_to(rpc::Server& server) {
  server.add_unary("/etcdserverpb.Auth/AuthEnable", enable_);
  server.add_unary("/etcdserverpb.Auth/AuthDisable", disable_);
  server.add_unary("/etcdserverpb.Auth/AuthStatus", status_);
  server.add_unary("/etcdserverpb.Auth/Authenticate", authenticate_);
  server.add_unary("/etcdserverpb.Auth/UserAdd", user_add_);
  server.add_unary("/etcdserverpb.Auth/UserGet", user_get_);
  server.add_unary("/etcdserverpb.Auth/UserList", user_list_);
  server.add_unary("/etcdserverpb.Auth/UserDelete", user_delete_);
  server.add_unary("/etcdserverpb.Auth/UserChangePassword", user_change_password_);
  server.add_unary("/etcdserverpb.Auth/UserGrantRole", user_grant_role_);
  server.add_unary("/etcdserverpb.Auth/UserRevokeRole", user_revoke_role_);
  server.add_unary("/etcdserverpb.Auth/RoleAdd", role_add_);
  server.add_unary("/etcdserverpb.Auth/RoleGet", role_get_);
  server.add_unary("/etcdserverpb.Auth/RoleList", role_list_);
  server.add_unary("/etcdserverpb.Auth/RoleDelete", role_delete_);
  server.add_unary("/etcdserverpb.Auth/RoleGrantPermission", role_grant_permission_);
  server.add_unary("/etcdserverpb.Auth/RoleRevokePermission", role_revoke_permission_);
}

void AuthService::Authenticate::serve(rpc::UnaryCall& call, etcdserverpb::AuthenticateRequest& request) {
  logins_.take(auth_, logins_).start(call, request, ++count_);
}

template <typename Request>
void AuthService::Change<Request>::serve(rpc::UnaryCall& call, Request& request) {
  if (adds_long_name(request)) return call.fail(to_status(ErrorId::name_too_long));
  request.DiscardUnknownFields();
  auth_.writes.take(auth_.context, auth_.writes).start(call, encode_command(kind_, request));
}

template <typename Request>
void AuthService::WithPassword<Request>::serve(rpc::UnaryCall& call, Request& request) {
  if (adds_long_name(request)) return call.fail(to_status(ErrorId::name_too_long));
  request.DiscardUnknownFields();
  if (is_hashed_here(request)) return changes_.take(auth_, changes_).start(call, kind_, request, ++count_);
  const Secret unused(*request.mutable_password());
  auth_.writes.take(auth_.context, auth_.writes).start(call, encode_command(kind_, request));
}

}  // namespace etcd
