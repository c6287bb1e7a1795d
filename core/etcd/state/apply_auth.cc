#include "core/etcd/state/apply_auth.h"

#include <optional>
#include <utility>

#include "core/etcd/errors.h"
#include "core/rpc/base64.h"
#include "storage/mvcc/key_range.h"

namespace etcd::inline lockstep_internal {

// --- enable and disable ---------------------------------------------------------------------------------

Refusal change(Users& users, const etcdserverpb::AuthEnableRequest& /*request*/) {
  if (users.is_enabled()) return {};
  const User* const root = users.find_user(kRoot);
  if (root == nullptr) return ErrorId::root_user_not_exist;
  if (!root->is_root()) return ErrorId::root_role_not_exist;
  users.enable();
  return {};
}

Refusal change(Users& users, const etcdserverpb::AuthDisableRequest& /*request*/) {
  if (users.is_enabled()) users.disable();
  return {};
}

// --- users ----------------------------------------------------------------------------------------------

Refusal change(Users& users, const etcdserverpb::AuthUserAddRequest& request) {
  if (request.name().empty()) return ErrorId::user_empty;
  if (users.find_user(request.name()) != nullptr) return ErrorId::user_already_exist;
  User user;
  user.has_no_password = request.options().no_password();
  if (!user.has_no_password) {
    std::optional<std::string> hash = rpc::base64_decode(request.hashedpassword());
    if (!hash) return ErrorId::no_password_user;
    user.password = std::move(*hash);
  }
  users.put_user(request.name(), std::move(user));
  return {};
}

Refusal change(Users& users, const etcdserverpb::AuthUserDeleteRequest& request) {
  if (users.is_enabled() && request.name() == kRoot) return ErrorId::invalid_auth_mgmt;
  if (users.find_user(request.name()) == nullptr) return ErrorId::user_not_found;
  users.erase_user(request.name());
  return {};
}

Refusal change(Users& users, const etcdserverpb::AuthUserChangePasswordRequest& request) {
  const User* const known = users.find_user(request.name());
  if (known == nullptr) return ErrorId::user_not_found;
  User user = *known;
  if (!user.has_no_password) {
    std::optional<std::string> hash = rpc::base64_decode(request.hashedpassword());
    if (!hash) return ErrorId::no_password_user;
    user.password = std::move(*hash);
  }
  users.put_user(request.name(), std::move(user));
  users.void_tokens_of(request.name());
  return {};
}

Refusal change(Users& users, const etcdserverpb::AuthUserGrantRoleRequest& request) {
  const User* const known = users.find_user(request.user());
  if (known == nullptr) return ErrorId::user_not_found;
  if (request.role() != kRoot && users.find_role(request.role()) == nullptr) return ErrorId::role_not_found;
  User user = *known;
  if (user.roles.insert(request.role()).second) users.put_user(request.user(), std::move(user));
  return {};
}

Refusal change(Users& users, const etcdserverpb::AuthUserRevokeRoleRequest& request) {
  if (users.is_enabled() && request.name() == kRoot && request.role() == kRoot) return ErrorId::invalid_auth_mgmt;
  const User* const known = users.find_user(request.name());
  if (known == nullptr) return ErrorId::user_not_found;
  User user = *known;
  if (user.roles.erase(request.role()) == 0) return ErrorId::role_not_granted;
  users.put_user(request.name(), std::move(user));
  return {};
}

// --- roles ----------------------------------------------------------------------------------------------

Refusal change(Users& users, const etcdserverpb::AuthRoleAddRequest& request) {
  if (request.name().empty()) return ErrorId::role_empty;
  if (users.find_role(request.name()) != nullptr) return ErrorId::role_already_exist;
  users.add_role(request.name());
  return {};
}

Refusal refused_by(const Users& users, const etcdserverpb::AuthRoleDeleteRequest& request) {
  if (users.is_enabled() && request.role() == kRoot) return ErrorId::invalid_auth_mgmt;
  return users.find_role(request.role()) == nullptr ? ErrorId::role_not_found : Refusal();
}

namespace {

class RoleRemoval final : public KeyEntry {
 public:
  RoleRemoval(OpenStore& store, std::string role, const Header& header, bool is_answered) : store_(store), role_(std::move(role)) {
    if (!is_answered) return;
    Header current = header;
    current.revision = store.store().current();
    append_header(response.out(), current);
  }
  base::Result<Refusal> change(const io::Slice& slice) override {
    if (!std::exchange(has_begun_, true)) store_.users().begin_erasing(role_);
    is_gone_ = store_.users().erase_some(slice);
    return Refusal();
  }
  bool is_changed() const override { return is_gone_; }
  void end() override { store_.users().end_erasing(); }

 private:
  OpenStore& store_;
  const std::string role_;
  bool has_begun_ = false;
  bool is_gone_ = false;
};

}  // namespace

std::unique_ptr<KeyEntry> make_entry(OpenStore& store, const etcdserverpb::AuthRoleDeleteRequest& request, const Header& header,
                                     bool is_answered) {
  return std::make_unique<RoleRemoval>(store, request.role(), header, is_answered);
}

Refusal change(Users& users, const etcdserverpb::AuthRoleGrantPermissionRequest& request) {
  if (!request.has_perm()) return ErrorId::permission_not_given;
  const std::string& end = request.perm().range_end();
  const bool is_range = end.empty() || end == mvcc::kOpenEnd || request.perm().key() < end;
  if (request.perm().key().empty() || !is_range) return ErrorId::invalid_auth_mgmt;
  if (users.find_role(request.name()) == nullptr) return ErrorId::role_not_found;
  users.put_permission(request.name(), request.perm());
  return {};
}

Refusal change(Users& users, const etcdserverpb::AuthRoleRevokePermissionRequest& request) {
  if (users.find_role(request.role()) == nullptr) return ErrorId::role_not_found;
  return users.erase_permission(request.role(), request.key(), request.range_end()) ? Refusal() : ErrorId::permission_not_granted;
}

// --- logins ---------------------------------------------------------------------------------------------

Refusal log_in(const Users& users, const lockstep::records::Login& login, base::LogIndex at, std::string& token) {
  if (!users.is_enabled()) return ErrorId::auth_not_enabled;
  const User* const user = users.find_user(login.user());
  if (user == nullptr || user->has_no_password) return ErrorId::auth_failed;
  if (login.auth_revision() != users.revision()) return ErrorId::auth_old_revision;
  token = login.token_prefix() + '.' + std::to_string(at.value());
  users.notify_login(login.user(), token);
  return {};
}

}  // namespace etcd
