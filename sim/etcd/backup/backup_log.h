// sim/etcd/backup/backup_log.h: the members, alarms and cluster version that a backup must contain, derived from the committed log.
//
// Keys, leases and users have their own models in model/.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/log_entry.h"

namespace sim::etcd::inline lockstep_internal {

struct BackedUpMember {
  std::vector<std::string> peer_urls;
  bool is_learner = false;
  std::string name = {};
  std::vector<std::string> client_urls = {};
  friend bool operator==(const BackedUpMember&, const BackedUpMember&) = default;
};

struct BackedUpGroup {
  std::map<std::uint64_t, BackedUpMember> members;
  std::set<std::uint64_t> removed;
  std::set<std::pair<std::uint64_t, int>> alarms;  // member ID and alarm type
  std::string cluster_version;
};

class BackupLog {
 public:
  // `is_refused`: the command's author lacked permission.
  void on_committed(const base::Entry& entry, bool is_refused);
  // The state after this entry.
  const BackedUpGroup& at(base::LogIndex index) const;

 private:
  void on_command(std::string_view record, BackedUpGroup& group) const;
  static void apply_configuration(std::string_view configuration, BackedUpGroup& group);

  std::map<base::LogIndex, BackedUpGroup> states_{{base::LogIndex(), BackedUpGroup()}};  // by first index
};

}  // namespace sim::etcd
