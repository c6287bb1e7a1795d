// core/replica/role_watch.h: notices changes of Raft's role, leader and configuration, so that each is reported once.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"
#include "core/raft/raft.h"
#include "io/observer.h"

namespace replica::inline lockstep_internal {

class RoleWatch {
 public:
  // What a follower without a leader begins with is no change.
  void begin(const raft::Raft& raft, base::MemberId self) {
    part_ = {raft.term(), io::Part::follower, self, base::MemberId::none};
    configuration_count_ = raft.configuration_count();
    is_configuration_certain_ = raft.is_configuration_certain();
  }

  // Reports a new role, term or leader to the observer. `is_asked_to_lead` says that a leadership transfer has caused this step.
  void report_role(const raft::Raft& raft, bool is_asked_to_lead, io::Observer& observer) {
    const io::PartTaken now{raft.term(), part_of(raft.role()), part_.self, raft.leader(), is_asked_to_lead};
    if (now.term == part_.term && now.part == part_.part && now.leader == part_.leader) return;
    if (now.part == io::Part::candidate) {
      observer.log(io::Level::info, base::to_text(now.self) + " became candidate at term " + base::to_text(now.term));
    }
    part_ = now;
    observer.on_event(now);
  }

  // Returns true once for each other leader, for each other term of the same leader, and when the leader is lost.
  bool take_new_leader(const raft::Raft& raft) {
    if (raft.leader() == leader_ && (leader_ == base::MemberId::none || leader_term_ == raft.term())) return false;
    leader_ = raft.leader();
    leader_term_ = raft.term();
    return true;
  }

  // Returns true once for each other configuration, and when it becomes certain.
  bool take_new_configuration(const raft::Raft& raft) {
    const bool is_certain = raft.is_configuration_certain();
    if (configuration_count_ == raft.configuration_count() && is_configuration_certain_ == is_certain) return false;
    configuration_count_ = raft.configuration_count();
    is_configuration_certain_ = is_certain;
    return true;
  }

 private:
  static io::Part part_of(raft::Role role) {
    if (role == raft::Role::leader) return io::Part::leader;
    return role == raft::Role::candidate ? io::Part::candidate : io::Part::follower;
  }

  io::PartTaken part_;
  base::MemberId leader_;
  base::Term leader_term_;
  std::uint64_t configuration_count_ = 0;
  bool is_configuration_certain_ = false;
};

}  // namespace replica
