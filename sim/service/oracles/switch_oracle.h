// sim/service/oracles/switch_oracle.h: a member that joins after the switch to outcomes gets no entry that it would have to evaluate.
//
// It might have a fixed handler, and compute other rows. A leader can send a snapshot instead as soon as its own store has the switch.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/node/level.h"
#include "io/observer.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class SwitchOracle {
 public:
  static constexpr std::string_view kName = "switch";
  static constexpr std::string_view kPromise = "a member that joins after the switch to outcomes runs no handler for an earlier entry";

  // Both references outlive it.
  SwitchOracle(Findings& findings, Counts& counts) : findings_(findings), counts_(counts) {}

  // Call it for each committed entry in turn, with the feature level after it.
  void on_committed(base::LogIndex index, node::Level level);
  void on_event(std::string_view name, const io::Event& event);

 private:
  struct Member {
    base::MemberId id;
    base::MemberId leader;
    base::LogIndex durable;
    std::set<base::MemberId> switched_before;  // if its process began with an empty log: the members whose stores had the switch then
  };

  void on_recovered(Member& member, const io::Recovered& recovered);

  Findings& findings_;
  Counts& counts_;
  std::optional<base::LogIndex> switch_;
  std::map<std::string, Member, std::less<>> members_;
};

}  // namespace sim::service
