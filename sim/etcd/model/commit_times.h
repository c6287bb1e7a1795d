// sim/etcd/model/commit_times.h: when each revision was committed, in true time.
#pragma once

#include <cstdint>
#include <map>

#include "core/base/time.h"

namespace sim::etcd::inline lockstep_internal {

class CommitTimes {
 public:
  // Call it after each committed entry, with the model's revision.
  void note(std::int64_t revision, base::Duration now) { times_.emplace(revision, now); }
  // Returns zero for a revision that is not committed.
  base::Duration of(std::int64_t revision) const {
    const auto found = times_.lower_bound(revision);
    return found == times_.end() ? base::Duration() : found->second;
  }

 private:
  std::map<std::int64_t, base::Duration> times_;  // by the newest revision of each entry
};

}  // namespace sim::etcd
