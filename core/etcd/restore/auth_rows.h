// core/etcd/restore/auth_rows.h: converts etcd's users, roles, permissions and auth switch to rows of the bucket `auth`.
//
// Both use the same password hashes, so all passwords stay valid.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/api/auth_types.pb.h"
#include "core/base/result.h"
#include "core/etcd/restore/backup_file.h"
#include "core/etcd/restore/key_rows.h"

namespace etcd::inline lockstep_internal {

class AuthRows {
 public:
  // Reads etcd's buckets `auth`, `authRoles` and `authUsers`.
  base::Status read(const BackupFile& file);

  // There is nothing to write. The auth revision outlives the last user: otherwise old JWTs would be valid for a new user of that name.
  bool is_empty() const { return !is_enabled_ && revision_ == 1 && roles_.empty() && users_.empty(); }
  std::size_t user_count() const { return users_.size(); }
  base::Status write(node::RowConsumer& taker) const;

 private:
  base::Status add_setting(std::string_view key, std::string_view value);
  base::Status add_role(std::string_view name, std::string_view value);
  base::Status add_user(std::string_view name, std::string_view value);
  base::Status check_record(std::string_view kind, std::string_view name, std::string_view value);

  std::uint64_t field_count_ = 0;  // the number of fields in all users and roles
  bool is_enabled_ = false;
  std::uint64_t revision_ = 1;
  std::vector<authpb::Role> roles_;
  std::vector<authpb::User> users_;
};

}  // namespace etcd
