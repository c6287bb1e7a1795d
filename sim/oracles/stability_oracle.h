// sim/oracles/stability_oracle.h: checks that a healthy, idle cluster stays stable.
//
// When the faults have ended and no request is pending, the leader must not change and no error counter may grow. After the clients have
// disconnected, members must hold no resources for them. At any time, a member must not report a protocol error to a caller that follows
// the protocol.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/marks.h"
#include "sim/oracles/member_stats.h"
#include "sim/oracles/oracle.h"

namespace sim::inline lockstep_internal {

// Whether the coverage probe is on a path that an idle, healthy member never takes.
bool is_trouble(base::Mark mark);

class StabilityOracle final : public Oracle {
 public:
  static constexpr std::string_view kName = "calm";
  explicit StabilityOracle(Findings& findings) : findings_(findings) {}

  // Call between turns. A fault may corrupt a byte between members, and a protocol error is then legitimate.
  void on_marks(std::string_view member, const base::MarkCounts& marks, bool may_change);

  void on_start(std::string_view member) override;
  void on_event(std::string_view member, const io::Event& event) override;

  // Starts the member's idle period, with these initial values.
  void begin(std::string_view member, MemberStats figures, const base::MarkCounts& marks);
  // Starts the idle period in a cluster where other members stay broken. Errors are then expected, but the leader must not change.
  void begin_beside_broken(std::string_view member);
  // A member has only now run into an earlier corruption of its disk, and has stopped. The cluster is not free of faults after all.
  void on_late_fault();
  // Ends the member's idle period, with these final values.
  void end(std::string_view member, const MemberStats& figures, const base::MarkCounts& marks);
  // Call some time after the last client has disconnected.
  void on_left_alone(std::string_view member, const MemberStats& figures);
  std::uint64_t rests() const { return rests_; }  // idle periods that were checked

 private:
  struct Rest {
    bool is_beside_broken = false;
    MemberStats figures = {};
    base::MarkCounts marks = {};
  };
  void report_violation(std::string_view member, const std::string& what);

  Findings& findings_;
  std::map<std::string, Rest, std::less<>> at_rest_;
  std::uint64_t rests_ = 0;
};

}  // namespace sim
