// core/etcd/state/users.h: the replicated users, roles and auth switch (behaviour reference §6.1, §6.2).
//
// This file only stores them: apply_auth.h has the rules for changes, and access.h the permission checks. Each change happens within an
// entry, and raises the auth revision.
//
// A row of the bucket `auth` is a lockstep.records.AuthRecord. Row IDs count from 1. Each permission has its own row, so that a grant does
// not rewrite a role with thousands of permissions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/auth_record.pb.h"
#include "core/base/hash.h"
#include "core/base/result.h"
#include "core/etcd/state/key_ranges.h"
#include "io/slice.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

inline constexpr std::string_view kRoot = "root";  // the user, and the role that may do everything

// The ID and the hash of a row in the bucket.
struct AuthRow {
  std::uint64_t id = 0;
  base::Hash128 hash;
};

struct GrantedRange {
  std::string end;
  authpb::Permission::Type type = authpb::Permission::READ;
  base::Hash128 hash;
};

struct Role {
  // Sorted by key, then by row ID, which is the order of granting.
  std::map<std::pair<std::string, std::uint64_t>, GrantedRange> permissions;
  AuthRow row;
};

// The union of the permissions of a user's roles.
struct UserRanges {
  KeyRanges readable;
  KeyRanges writable;
};

using RoleNames = std::set<std::string, std::less<>>;

struct User {
  std::string password;  // a hash; empty: nothing matches
  bool has_no_password = false;
  RoleNames roles;
  AuthRow row;

  bool is_root() const { return roles.count(kRoot) > 0; }
};

// Notified within an entry when tokens become valid or invalid. Tokens are not persistent state, so a restarted member knows none.
class LoginListener {
 public:
  virtual void on_login(const std::string& user, const std::string& token) = 0;
  virtual void on_tokens_void(const std::string& user) = 0;  // the user's existing tokens
  virtual void on_all_tokens_void() = 0;

 protected:
  ~LoginListener() = default;
};

class Users {
 public:
  explicit Users(sqlite::Backend& backend) : backend_(backend) {}

  // `listener` may be null.
  void set_listener(LoginListener* listener) { listener_ = listener; }

  // Called while the store opens. loaded() reports any invalid row.
  void on_row(const sqlite::RowView& row);
  base::Status loaded() const;

  bool is_enabled() const { return is_enabled_; }
  std::uint64_t revision() const { return revision_; }
  const std::map<std::string, User, std::less<>>& users() const { return users_; }
  const std::map<std::string, Role, std::less<>>& roles() const { return roles_; }
  const User* find_user(std::string_view name) const;
  const Role* find_role(std::string_view name) const;
  // Computed on first use, and cached until users or roles change.
  const UserRanges& ranges_of(const RoleNames& roles) const;

  // Call these within an entry. All but enable() raise the revision.
  void enable();
  void disable();
  void put_user(const std::string& name, User user);  // adds a user, or replaces one and keeps its row
  void erase_user(const std::string& name);           // here and below, the user or role must exist
  void add_role(const std::string& name);             // the role must not exist
  // Deletes a role, which may have any number of permissions and users. The rows are deleted in slices, but the role stays visible until
  // end_erasing().
  void begin_erasing(std::string_view role);
  bool erase_some(const io::Slice& slice);  // true: all rows are gone
  void end_erasing();
  void put_permission(std::string_view role, const authpb::Permission& permission);
  // Returns false, and changes nothing, if the role has no such permission.
  bool erase_permission(std::string_view role, std::string_view key, std::string_view end);
  // To replace all users and roles, the caller erases all_rows(), writes the rows of `other`, and then calls exchange_with(). That
  // invalidates all tokens.
  std::vector<AuthRow> all_rows() const;
  void exchange_with(Users& other);

  // Invalidates the user's tokens, so that its clients must log in again.
  void void_tokens_of(const std::string& user);
  void notify_login(const std::string& user, const std::string& token) const;

 private:
  void load(const lockstep::records::AuthRecord& record, const AuthRow& row);
  std::uint64_t new_row();
  base::Hash128 write(std::uint64_t id, const lockstep::records::AuthRecord& record, const base::Hash128* replaced);
  void write_user(const std::string& name, User& user, const base::Hash128* replaced);
  void erase(const AuthRow& row);
  void write_settings();
  void raise_revision();

  sqlite::Backend& backend_;
  LoginListener* listener_ = nullptr;
  bool is_enabled_ = false;
  std::uint64_t revision_ = 1;  // 1 in a store without users and roles
  AuthRow settings_;            // id 0: there is none yet
  std::map<std::string, User, std::less<>> users_;
  std::map<std::string, Role, std::less<>> roles_;
  std::set<std::uint64_t> rows_;
  std::string erased_role_;
  std::vector<AuthRow> erased_rows_;        // the rows of the role being deleted
  std::vector<std::string> changed_users_;  // users who had that role
  bool is_damaged_ = false;

  mutable std::map<RoleNames, UserRanges> ranges_;  // the cache of ranges_of()
  mutable std::uint64_t ranges_revision_ = 0;       // the revision for which the cache is valid
};

}  // namespace etcd
