// sim/oracles/cluster_view.h: each member's role and log positions, with the times at which they last changed.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "io/observer.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

class ClusterView {
 public:
  // The state of a member's current process. All fields are zero while it has no process.
  struct Member {
    base::MemberId id;
    base::Term term;
    bool is_leader = false;
    base::MemberId leader;  // none: it knows no leader
    base::Duration role_since{};
    base::Duration previous_role_since{};

    base::LogIndex dropped;  // its log begins after this index
    base::LogIndex last;
    base::LogIndex committed;
    base::LogIndex applied;
    base::Duration commit_waits_since{};  // its last commit, or the append of an entry when all others were committed
    base::Duration applied_at{};
    base::Duration truncated_at{};
    bool is_ready = false;
    bool is_first_start = false;  // neither an earlier process nor a restore can have left it a WAL
  };

  void on_event(std::uint32_t member, const io::Event& event, base::Duration now);
  void on_ready(std::uint32_t member) { members_[member].is_ready = true; }
  void on_down(std::uint32_t member);

  const Member& operator[](std::uint32_t member) const { return members_[member]; }
  // The member that leads in the highest term that any member has reached.
  std::optional<std::uint32_t> leader() const;
  bool follows(std::uint32_t member, std::uint32_t leader) const;
  std::optional<std::uint32_t> number_of(base::MemberId id) const;
  base::Term highest_term() const { return highest_term_; }
  base::Duration highest_term_since() const { return highest_term_since_; }

 private:
  std::array<Member, kMembersMax> members_{};
  std::array<bool, kMembersMax> has_run_{};
  base::Term highest_term_;
  base::Duration highest_term_since_{};
};

}  // namespace sim
