// sim/etcd/standby/second_faults.h: strikes a member of either cluster at the moment at which a promotion enters its next step.
//
// Most steps take milliseconds, so the plan's faults rarely fall into them. The engine cannot aim damage at an event either.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/base/time.h"
#include "io/random.h"

namespace sim::etcd::inline lockstep_internal {

struct Cutover;

class SecondFaults {
 public:
  explicit SecondFaults(Cutover& cutover) : cutover_(cutover) {}

  // `member` has applied an entry, after which the promotion with this fence is in `step`. Only the first report of a step counts.
  void on_step(std::uint32_t member, std::uint64_t fence, const std::string& step, io::Random& random);
  // Ends the faults whose time is over.
  void on_time(base::Duration now);

  // The engine does not know of this damage, so it must not learn that the member has stopped at it.
  bool is_damaged(std::uint32_t member) const { return damaged_.contains(member); }
  bool has_damaged_any() const { return !damaged_.empty(); }

 private:
  Cutover& cutover_;
  std::set<std::pair<std::uint64_t, std::string>> steps_;
  std::map<std::uint32_t, base::Duration> full_until_;  // by member
  std::set<std::uint32_t> damaged_;
  std::uint32_t worker_ = 0;  // probably the standby's leader
};

}  // namespace sim::etcd
