// sim/oracles/stability_oracle.h: no needless trouble.
//
// When no fault is left, everybody has his answers and nobody asks for more, a healthy group is at rest: every counter of trouble stands
// still, and so does its leader. When the clients have gone nothing is held for them any more. Who keeps the rules is never told that he
// breaks them, at any time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/marks.h"
#include "sim/oracles/member_stats.h"
#include "sim/oracles/oracle.h"

namespace sim {

// A rare branch that nobody takes who is at rest.
bool is_trouble(base::Mark mark);

class StabilityOracle final : public Oracle {
 public:
  static constexpr std::string_view kName = "calm";
  explicit StabilityOracle(Findings& findings) : findings_(findings) {}

  // Between turns. Of what members say to each other a byte may change on its way, and then nobody can tell who is to blame.
  void on_marks(std::string_view member, const base::MarkCounts& marks, bool may_change);

  void on_start(std::string_view member) override;
  void on_event(std::string_view member, const io::Event& event) override;

  // The member is at rest from now on, and stands so.
  void begin(std::string_view member, MemberStats figures, const base::MarkCounts& marks);
  // Likewise, in a group where others stay broken: with those it has trouble for good, but whoever led it leads it still.
  void begin_beside_broken(std::string_view member);
  // Its rest ends, and it stands so.
  void end(std::string_view member, const MemberStats& figures, const base::MarkCounts& marks);
  // A while after the last client has gone.
  void on_left_alone(std::string_view member, const MemberStats& figures);
  std::uint64_t rests() const { return rests_; }  // of members, that were judged

 private:
  struct Rest {
    bool is_beside_broken = false;
    MemberStats figures = {};
    base::MarkCounts marks = {};
  };
  void accuse(std::string_view member, const std::string& what);

  Findings& findings_;
  std::map<std::string, Rest, std::less<>> at_rest_;
  std::uint64_t rests_ = 0;
};

}  // namespace sim
