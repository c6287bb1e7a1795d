// sim/etcd/model/user_records.h: collects the user and role records of a store or a backup, and compares them with the log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/etcd/model/user_model.h"

namespace sim::etcd::inline lockstep_internal {

struct UserRecords {
  bool is_enabled = false;
  std::uint64_t revision = 1;  // the value in a store without users and roles
  std::map<std::string, ModelUser> users = {};
  std::map<std::string, ModelPermissions> roles = {};

  // Returns false if the name already exists.
  bool add(const authpb::User& user);
  void permit(const std::string& role, const authpb::Permission& permission);
  // Returns the first difference, or an empty string.
  std::string difference(const UserModel& log) const;
};

}  // namespace sim::etcd
