#include "sim/etcd/model/user_model.h"

#include <algorithm>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/auth_record.pb.h"
#include "core/base/assert.h"
#include "core/node/parse.h"
#include "core/rpc/base64.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::Author;
using ::etcd::CommandKind;
using ::etcd::ErrorId;
using node::parse;

constexpr std::string_view kRootName = "root";
constexpr std::string_view kNoEnd("\0", 1);

// A key range. Without an end it is unbounded.
struct Span {
  std::string from;
  std::optional<std::string> to;
};

Span span_of(const std::string& key, const std::string& end) {
  if (end == kNoEnd) return {key, std::nullopt};
  // A range that ends before it begins needs the permission of its first key.
  return {key, end <= key ? key + '\0' : end};
}

// Whether the ranges together cover `wanted`. Starts at its first key, and repeatedly advances to the end of a range that covers the
// position.
bool hold(const std::vector<Span>& spans, const Span& wanted) {
  std::string place = wanted.from;
  for (bool has_moved = true; has_moved;) {
    has_moved = false;
    if (wanted.to && place >= *wanted.to) return true;
    for (const Span& span : spans) {
      if (span.from > place) continue;
      if (!span.to) return true;
      if (*span.to <= place) continue;
      place = *span.to;
      has_moved = true;
    }
  }
  return wanted.to && place >= *wanted.to;
}

}  // namespace

// --- permissions --------------------------------------------------------------------------------------

ModelNo UserModel::as_admin(const Author& who) const {
  if (!is_enabled_ || who.is_member) return {};
  if (who.credential.user.empty()) return ErrorId::user_empty;
  const auto user = users_.find(who.credential.user);
  if (user == users_.end()) return ErrorId::user_not_found;
  if (user->second.roles.count(std::string(kRootName)) == 0) return ErrorId::permission_denied;
  return {};
}

ModelNo UserModel::as_any_user(const Author& who) const {
  if (!is_enabled_ || who.is_member || who.credential.auth_revision > 0) return {};
  return ErrorId::user_empty;
}

ModelNo UserModel::on_keys(const Author& who, Way way, const std::string& key, const std::string& end) const {
  if (const ModelNo no = as_any_user(who)) return no;
  if (!is_enabled_ || who.is_member) return {};
  if (who.credential.auth_revision < revision_) return ErrorId::auth_old_revision;
  const auto user = users_.find(who.credential.user);
  if (user == users_.end()) return ErrorId::permission_denied;
  if (user->second.roles.count(std::string(kRootName)) > 0) return {};
  std::vector<Span> spans;
  for (const std::string& name : user->second.roles) {
    const auto role = roles_.find(name);
    if (role == roles_.end()) continue;
    for (const auto& [range, type] : role->second) {
      const bool counts = type == authpb::Permission::READWRITE || (type == authpb::Permission::READ) == (way == Way::read);
      if (counts) spans.push_back(span_of(range.first, range.second));
    }
  }
  return hold(spans, span_of(key, end)) ? ModelNo() : ErrorId::permission_denied;
}

// An admin always has permission, even if users or roles changed after it was authenticated.
ModelNo UserModel::on_keys_of_lease(const Author& who, Way way, const KeySet& keys) const {
  if (!as_admin(who)) return {};
  for (const std::string& key : keys) {
    if (const ModelNo no = on_keys(who, way, key, {})) return no;
  }
  return {};
}

ModelNo UserModel::on(const Author& who, const etcdserverpb::PutRequest& put, const KeysOfLease& keys) const {
  ModelNo no = on_keys(who, Way::write, put.key(), {});
  if (!no && put.lease() != 0) no = on_keys_of_lease(who, Way::write, keys(put.lease()));
  if (!no && put.prev_kv()) no = on_keys(who, Way::read, put.key(), {});
  return no;
}

ModelNo UserModel::on(const Author& who, const etcdserverpb::DeleteRangeRequest& erase) const {
  ModelNo no = on_keys(who, Way::write, erase.key(), erase.range_end());
  if (!no && erase.prev_kv()) no = on_keys(who, Way::read, erase.key(), erase.range_end());
  return no;
}

// Checks the operations of both branches, whichever one runs.
ModelNo UserModel::on(const Author& who, const etcdserverpb::TxnRequest& txn, const KeysOfLease& keys) const {
  ModelNo no;
  for (const etcdserverpb::Compare& compare : txn.compare()) {
    if (!no) no = on_keys(who, Way::read, compare.key(), compare.range_end());
  }
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const etcdserverpb::RequestOp& one : *branch) {
      if (no) return no;
      if (one.has_request_range()) no = on_keys(who, Way::read, one.request_range().key(), one.request_range().range_end());
      if (one.has_request_put()) no = on(who, one.request_put(), keys);
      if (one.has_request_delete_range()) no = on(who, one.request_delete_range());
      if (one.has_request_txn()) no = on(who, one.request_txn(), keys);
    }
  }
  return no;
}

// --- changes ------------------------------------------------------------------------------------------

namespace {

// Parses the message, and passes it to `then`.
template <typename Request, typename Then>
bool with_parsed_request(const AuthoredCommand& command, Then then) {
  Request request;
  if (!parse(request, command.message)) return false;
  then(request);
  return true;
}

}  // namespace

bool UserModel::change(const AuthoredCommand& command, ModelNo& refused) {
  if (command.kind == CommandKind::login) {
    return with_parsed_request<lockstep::records::Login>(command, [&](const lockstep::records::Login& login) {
      const auto user = users_.find(login.user());
      if (!is_enabled_) refused = ErrorId::auth_not_enabled;
      else if (user == users_.end() || user->second.has_no_password) refused = ErrorId::auth_failed;
      else if (login.auth_revision() != revision_) refused = ErrorId::auth_old_revision;
    });
  }
  refused = as_admin(command.author);
  if (refused) return true;
  const CommandKind kind = command.kind;
  if (kind == CommandKind::auth_enable) {
    refused = enable();
    return true;
  }
  if (kind == CommandKind::auth_disable) {
    if (std::exchange(is_enabled_, false)) ++revision_;
    return true;
  }
  if (kind == CommandKind::user_add) {
    return with_parsed_request<etcdserverpb::AuthUserAddRequest>(command, [&](const auto& request) {
      const std::optional<std::string> hash = rpc::base64_decode(request.hashedpassword());
      const bool has_no_password = request.options().no_password();
      refused = hash || has_no_password ? add_user(request.name(), has_no_password, hash.value_or("")) : ErrorId::no_password_user;
    });
  }
  if (kind == CommandKind::user_change_password) {
    return with_parsed_request<etcdserverpb::AuthUserChangePasswordRequest>(command, [&](const auto& request) {
      refused = change_password(request.name(), rpc::base64_decode(request.hashedpassword()).value_or(""));
    });
  }
  if (kind == CommandKind::user_delete) {
    return with_parsed_request<etcdserverpb::AuthUserDeleteRequest>(command,
                                                                    [&](const auto& request) { refused = delete_user(request.name()); });
  }
  if (kind == CommandKind::user_grant_role) {
    return with_parsed_request<etcdserverpb::AuthUserGrantRoleRequest>(
        command, [&](const auto& request) { refused = grant_role(request.user(), request.role()); });
  }
  if (kind == CommandKind::user_revoke_role) {
    return with_parsed_request<etcdserverpb::AuthUserRevokeRoleRequest>(
        command, [&](const auto& request) { refused = revoke_role(request.name(), request.role()); });
  }
  if (kind == CommandKind::role_add) {
    return with_parsed_request<etcdserverpb::AuthRoleAddRequest>(command, [&](const auto& request) { refused = add_role(request.name()); });
  }
  if (kind == CommandKind::role_delete) {
    return with_parsed_request<etcdserverpb::AuthRoleDeleteRequest>(command,
                                                                    [&](const auto& request) { refused = delete_role(request.role()); });
  }
  if (kind == CommandKind::role_grant_permission) {
    return with_parsed_request<etcdserverpb::AuthRoleGrantPermissionRequest>(
        command, [&](const auto& request) { refused = permit(request.name(), request.perm()); });
  }
  ASSERT(kind == CommandKind::role_revoke_permission);
  return with_parsed_request<etcdserverpb::AuthRoleRevokePermissionRequest>(
      command, [&](const auto& request) { refused = forbid(request.role(), request.key(), request.range_end()); });
}

ModelNo UserModel::enable() {
  if (is_enabled_) return {};
  const auto root = users_.find(std::string(kRootName));
  if (root == users_.end()) return ErrorId::root_user_not_exist;
  if (root->second.roles.count(std::string(kRootName)) == 0) return ErrorId::root_role_not_exist;
  is_enabled_ = true;
  return {};
}

ModelNo UserModel::add_user(const std::string& name, bool has_no_password, const std::string& hash) {
  if (name.empty()) return ErrorId::user_empty;
  if (!users_.try_emplace(name, ModelUser{has_no_password ? std::string() : hash, has_no_password, {}}).second)
    return ErrorId::user_already_exist;
  ++revision_;
  return {};
}

ModelNo UserModel::delete_user(const std::string& name) {
  if (is_enabled_ && name == kRootName) return ErrorId::invalid_auth_mgmt;
  if (users_.erase(name) == 0) return ErrorId::user_not_found;
  ++revision_;
  return {};
}

ModelNo UserModel::change_password(const std::string& name, const std::string& hash) {
  const auto user = users_.find(name);
  if (user == users_.end()) return ErrorId::user_not_found;
  if (!user->second.has_no_password) user->second.hash = hash;
  ++revision_;
  return {};
}

ModelNo UserModel::grant_role(const std::string& name, const std::string& role) {
  const auto user = users_.find(name);
  if (user == users_.end()) return ErrorId::user_not_found;
  if (role != kRootName && roles_.count(role) == 0) return ErrorId::role_not_found;
  if (user->second.roles.insert(role).second) ++revision_;
  return {};
}

ModelNo UserModel::revoke_role(const std::string& name, const std::string& role) {
  if (is_enabled_ && name == kRootName && role == kRootName) return ErrorId::invalid_auth_mgmt;
  const auto user = users_.find(name);
  if (user == users_.end()) return ErrorId::user_not_found;
  if (user->second.roles.erase(role) == 0) return ErrorId::role_not_granted;
  ++revision_;
  return {};
}

ModelNo UserModel::add_role(const std::string& role) {
  if (role.empty()) return ErrorId::role_empty;
  if (!roles_.try_emplace(role).second) return ErrorId::role_already_exist;
  ++revision_;
  return {};
}

ModelNo UserModel::delete_role(const std::string& role) {
  if (is_enabled_ && role == kRootName) return ErrorId::invalid_auth_mgmt;
  if (roles_.erase(role) == 0) return ErrorId::role_not_found;
  for (auto& one : users_) one.second.roles.erase(role);
  ++revision_;
  return {};
}

ModelNo UserModel::permit(const std::string& role, const authpb::Permission& permission) {
  const std::string& end = permission.range_end();
  const bool is_empty = !end.empty() && end != kNoEnd && end <= permission.key();
  if (permission.key().empty() || is_empty) return ErrorId::invalid_auth_mgmt;
  const auto known = roles_.find(role);
  if (known == roles_.end()) return ErrorId::role_not_found;
  known->second[{permission.key(), end}] = permission.permtype();
  ++revision_;
  return {};
}

ModelNo UserModel::forbid(const std::string& role, const std::string& key, const std::string& end) {
  const auto known = roles_.find(role);
  if (known == roles_.end()) return ErrorId::role_not_found;
  if (known->second.erase({key, end}) == 0) return ErrorId::permission_not_granted;
  ++revision_;
  return {};
}

}  // namespace sim::etcd
