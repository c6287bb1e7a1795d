#include "core/etcd/auth/auth_query.h"

#include "storage/mvcc/key_range.h"

namespace etcd::inline lockstep_internal {

Refusal fill_response(const Users& users, const Access& /*asker*/, const etcdserverpb::AuthStatusRequest& /*request*/,
                      etcdserverpb::AuthStatusResponse& response) {
  response.set_enabled(users.is_enabled());
  response.set_authrevision(users.revision());
  return {};
}

// Every user may read its own record.
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthUserGetRequest& request,
                      etcdserverpb::AuthUserGetResponse& response) {
  const Refusal refused = asker.as_admin();
  if (refused && request.name() != asker.who().user) return refused;
  const User* const user = users.find_user(request.name());
  if (user == nullptr) return ErrorId::user_not_found;
  for (const std::string& role : user->roles) response.add_roles(role);
  return {};
}

Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthUserListRequest& /*request*/,
                      etcdserverpb::AuthUserListResponse& response) {
  if (const Refusal refused = asker.as_admin()) return refused;
  for (const auto& [name, user] : users.users()) response.add_users(name);
  return {};
}

// Every user may read the roles that it has.
Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthRoleGetRequest& request,
                      etcdserverpb::AuthRoleGetResponse& response) {
  if (const Refusal refused = asker.as_admin()) {
    const User* const user = users.find_user(asker.who().user);
    if (user == nullptr || user->roles.count(request.role()) == 0) return refused;
  }
  const Role* const role = users.find_role(request.role());
  if (role == nullptr) return ErrorId::role_not_found;
  if (request.role() == kRoot) {
    authpb::Permission& all = *response.add_perm();
    all.set_permtype(authpb::Permission::READWRITE);
    all.set_range_end(std::string(mvcc::kOpenEnd));
    return {};
  }
  for (const auto& [place, permission] : role->permissions) {
    authpb::Permission& one = *response.add_perm();
    one.set_permtype(permission.type);
    one.set_key(place.first);
    one.set_range_end(permission.end);
  }
  return {};
}

Refusal fill_response(const Users& users, const Access& asker, const etcdserverpb::AuthRoleListRequest& /*request*/,
                      etcdserverpb::AuthRoleListResponse& response) {
  if (const Refusal refused = asker.as_admin()) return refused;
  for (const auto& [name, role] : users.roles()) response.add_roles(name);
  return {};
}

}  // namespace etcd
