// sim/etcd/model/lease_log.h: what the log did to leases: when each began, and when and with what it ended.
//
// An id may be granted again when its lease has ended, so it has one life after the other. A lease that ran out is revoked by its leader
// through the log, like one that its client has done with: nothing here says which it was.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/etcd/command.h"
#include "sim/etcd/model/model.h"

namespace sim::etcd::inline lockstep_internal {

struct LeaseEnd {
  base::LogIndex at;
  std::int64_t revision = 0;  // that the store then had: what hung on the lease was deleted there
  std::int64_t keys = 0;      // that hung on it
};

struct LeaseLife {
  base::LogIndex granted_at;
  std::int64_t granted_ttl = 0;    // seconds
  std::optional<LeaseEnd> end = {};  // nothing: it stands
  std::vector<std::pair<base::LogIndex, std::int64_t>> checkpoints = {};  // what was said to remain of it, in seconds

  // After this entry.
  bool is_at(base::LogIndex index) const { return granted_at <= index && (!end || end->at > index); }
  std::int64_t remaining_ttl(base::LogIndex index) const;  // 0: nobody has said
};

class LeaseLog {
 public:
  // Does to the model what the entry at this index does. False: its message cannot be read. Requires: it is a command about leases.
  bool replay(const ::etcd::CommandView& command, base::LogIndex index, Model& model);

  // In order; none: it was never granted.
  const std::vector<LeaseLife>& lives(std::int64_t lease) const;
  // The one that stood after this entry; null: none did.
  const LeaseLife* find(std::int64_t lease, base::LogIndex index) const;
  std::size_t count(base::LogIndex index) const;  // of those that stood after this entry
  const std::map<std::int64_t, std::vector<LeaseLife>>& all() const { return lives_; }

 private:
  std::map<std::int64_t, std::vector<LeaseLife>> lives_;
};

}  // namespace sim::etcd
