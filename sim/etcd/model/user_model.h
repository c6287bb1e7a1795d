// sim/etcd/model/user_model.h: a simple reference model of users, roles and permissions (behaviour reference §6.1 to §6.3).
//
// It shares no code with core/etcd/state. It neither sorts nor merges permissions: each check scans all of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/auth_types.pb.h"
#include "core/api/kv.pb.h"
#include "core/etcd/author.h"
#include "core/etcd/command.h"
#include "core/etcd/errors.h"

namespace sim::etcd::inline lockstep_internal {

// Why a request is rejected; nullopt if it is allowed.
using ModelNo = std::optional<::etcd::ErrorId>;
using KeySet = std::set<std::string, std::less<>>;
// Returns the keys that are attached to a lease. A lease that does not exist has none.
using KeysOfLease = std::function<KeySet(std::int64_t lease)>;

struct ModelUser {
  std::string hash;  // the hash of the password
  bool has_no_password = false;
  std::set<std::string> roles;
  friend bool operator==(const ModelUser&, const ModelUser&) = default;
};

// Maps a key and a range end to the permission for that range.
using ModelPermissions = std::map<std::pair<std::string, std::string>, authpb::Permission::Type>;

struct AuthoredCommand {
  ::etcd::CommandKind kind;
  std::string_view message;
  ::etcd::Author author;
};

class UserModel {
 public:
  enum class Way : std::uint8_t { read, write };

  bool is_enabled() const { return is_enabled_; }
  std::uint64_t revision() const { return revision_; }
  const std::map<std::string, ModelUser>& users() const { return users_; }
  const std::map<std::string, ModelPermissions>& roles() const { return roles_; }

  // --- Permissions. An anonymous author has the auth revision 0.
  ModelNo as_admin(const ::etcd::Author& who) const;
  ModelNo as_any_user(const ::etcd::Author& who) const;
  ModelNo on_keys(const ::etcd::Author& who, Way way, const std::string& key, const std::string& end) const;
  ModelNo on_keys_of_lease(const ::etcd::Author& who, Way way, const KeySet& keys) const;
  ModelNo on(const ::etcd::Author& who, const etcdserverpb::PutRequest& put, const KeysOfLease& keys) const;
  ModelNo on(const ::etcd::Author& who, const etcdserverpb::DeleteRangeRequest& erase) const;
  ModelNo on(const ::etcd::Author& who, const etcdserverpb::TxnRequest& txn, const KeysOfLease& keys) const;

  // --- Changes. A login changes nothing, but can still be rejected. Requires: the command belongs to the Auth service. Returns false if
  // the message cannot be parsed.
  bool change(const AuthoredCommand& command, ModelNo& refused);

 private:
  ModelNo enable();
  ModelNo add_user(const std::string& name, bool has_no_password, const std::string& hash);
  ModelNo delete_user(const std::string& name);
  ModelNo change_password(const std::string& name, const std::string& hash);
  ModelNo grant_role(const std::string& user, const std::string& role);
  ModelNo revoke_role(const std::string& user, const std::string& role);
  ModelNo add_role(const std::string& role);
  ModelNo delete_role(const std::string& role);
  ModelNo permit(const std::string& role, const authpb::Permission& permission);
  ModelNo forbid(const std::string& role, const std::string& key, const std::string& end);

  bool is_enabled_ = false;
  std::uint64_t revision_ = 1;
  std::map<std::string, ModelUser> users_;
  std::map<std::string, ModelPermissions> roles_;
};

}  // namespace sim::etcd
