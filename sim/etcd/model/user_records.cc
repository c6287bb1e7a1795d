#include "sim/etcd/model/user_records.h"

#include <utility>

#include "core/base/format.h"

namespace sim::etcd::inline lockstep_internal {

bool UserRecords::add(const authpb::User& user) {
  const ModelUser found{user.password(), user.options().no_password(), {user.roles().begin(), user.roles().end()}};
  return users.emplace(user.name(), found).second;
}

void UserRecords::permit(const std::string& role, const authpb::Permission& permission) {
  roles[role].emplace(std::pair(permission.key(), permission.range_end()), permission.permtype());
}

std::string UserRecords::difference(const UserModel& log) const {
  if (is_enabled != log.is_enabled()) return "the auth-enabled flag differs from the log";
  if (revision != log.revision()) return base::format("the auth revision is {} instead of {}", revision, log.revision());
  if (users != log.users()) return "the users differ from those in the log";
  return roles == log.roles() ? std::string() : "the roles differ from those in the log";
}

}  // namespace sim::etcd
