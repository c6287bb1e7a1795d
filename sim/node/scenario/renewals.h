// sim/node/scenario/renewals.h: the oracle for planned restarts, with which members renew their flight recordings.
//
// A restart may begin only if no other voter is between its own restart and serving again, every other voter has served since the member
// last asked, and those voters are a quorum. A voter counts if it was one both then and now.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/log_entry.h"
#include "core/node/level.h"
#include "core/raft/configuration.h"
#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

class Renewals {
 public:
  static constexpr std::string_view kName = "renewal";

  Renewals(raft::Configuration founded, bool needs_quorum, Findings& findings)
      : configuration_(std::move(founded)), needs_quorum_(needs_quorum), findings_(findings) {}

  void on_committed(const base::Entry& entry);
  void on_serving(base::MemberId member);
  void on_stopping(base::MemberId member) { serving_.erase(member); }
  void on_asked(base::MemberId member) { asked_[member] = {configuration_, serving_}; }
  void on_permitted(base::MemberId member);
  std::uint64_t count() const { return count_; }

 private:
  struct Asked {
    raft::Configuration configuration;
    std::set<base::MemberId> have_served;
  };

  raft::Configuration configuration_;  // committed
  const bool needs_quorum_;
  Findings& findings_;
  std::set<base::MemberId> serving_;
  std::set<base::MemberId> restarting_;
  std::map<base::MemberId, Asked> asked_;
  std::uint64_t count_ = 0;
};

}  // namespace sim
