// sim/etcd/model/user_log.h: models the log's changes to users and roles, and the commands that fail for lack of permission.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/etcd/command.h"
#include "sim/etcd/model/model.h"
#include "sim/etcd/model/user_model.h"

namespace sim::etcd::inline lockstep_internal {

class UserLog {
 public:
  // Returns why the entry at this index has no effect, if so, and applies Auth commands. `model` is the state before the entry. Clears
  // `is_read` if the message cannot be parsed.
  ModelNo replay(const AuthoredCommand& command, base::LogIndex index, const Model& model, bool& is_read);

  const UserModel& newest() const { return states_.rbegin()->second; }
  // The state after this entry.
  const UserModel& at(base::LogIndex index) const { return std::prev(states_.upper_bound(index))->second; }
  // Keyed by the first index of each state.
  const std::map<base::LogIndex, UserModel>& states() const { return states_; }
  // Whether authentication was ever enabled.
  bool was_enabled() const { return was_enabled_; }
  // Whether a token that was issued to this user at `login` is still valid after the entry `at`.
  bool is_good(const std::string& user, base::LogIndex login, base::LogIndex at) const;

 private:
  ModelNo refused(const AuthoredCommand& command, const Model& model, bool& is_read) const;

  std::map<base::LogIndex, UserModel> states_{{base::LogIndex(), UserModel()}};
  bool was_enabled_ = false;
  std::map<std::string, std::vector<base::LogIndex>> signed_out_;  // by user; the empty name means all users
};

}  // namespace sim::etcd
