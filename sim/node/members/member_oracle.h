// sim/node/members/member_oracle.h: what members say of their group is what the log says.
//
// Each group that a run has had, who with which peer URLs and who learns, stands in the committed log. A list that a member gives is one of
// them, whole: of possibly stale ones any that there has been, of linearizable ones none that was over when it was asked for.
//
// Whoever changes the group is told of one in which that is done. Whoever is refused for what the group is, is so for what it was since he asked.
//
// A member may know a change to be certain before anybody has committed it: who decides alone and takes in a second voter, who has to be
// told of by a list before it can run. So a list may be one step ahead, and then that is the next group. Who leaves is listed until the
// log says that it has left: those who stay may need its vote until then.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/api/cluster.pb.h"
#include "core/node/cluster/member_change.h"
#include "core/raft/configuration.h"
#include "core/rpc/status.h"
#include "sim/oracles/committed_log.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

// Whether two lists name the same members, at the same peer URLs. What a member has published of itself is something else.
bool is_same_group(const etcdserverpb::MemberListResponse& one, const etcdserverpb::MemberListResponse& other);

class MemberOracle final : public CommittedListener {
 public:
  static constexpr std::string_view kName = "member lists";
  MemberOracle(const raft::Configuration& founded, Findings& findings);

  void on_committed(const base::Entry& entry) override;

  // The group as it is. What the question for a list remembers until the answer comes.
  std::size_t now() const { return groups_.size() - 1; }
  void on_linearizable(const etcdserverpb::MemberListResponse& list, std::size_t asked_at);
  void on_stale(const etcdserverpb::MemberListResponse& list) { on_list(list, 0, "a member list"); }
  // Whether another list has already shown the next configuration, which only the leader knows until it is committed.
  bool is_behind_announcement(const etcdserverpb::MemberListResponse& list) const { return promised_ && group_of(list) != *promised_; }
  // Of a change that was asked for then: the members that its answer names, or why there is none.
  void on_changed(const node::MemberChange& change, const etcdserverpb::MemberListResponse& list, std::size_t asked_at);
  void on_refused(const node::MemberChange& change, const rpc::Status& status, std::size_t asked_at);
  void at_end();
  // Whether `change` adds or promotes a learner, and is the only change that was committed since `asked_at`. Such a change costs the
  // cluster neither its quorum nor a connection, so it must not delay its own response.
  bool is_only_learner_changed(const node::MemberChange& change, std::size_t asked_at) const;

 private:
  struct Listed {
    std::vector<std::string> peer_urls;
    bool is_learner = false;
    friend bool operator==(const Listed&, const Listed&) = default;
  };
  using Group = std::map<base::MemberId, Listed>;
  friend bool is_same_group(const etcdserverpb::MemberListResponse& one, const etcdserverpb::MemberListResponse& other);

  struct Refused {
    node::MemberChange change;
    rpc::Status why;
  };
  static bool is_reason(const Refused& refused, const Group& group);
  void accuse(const Refused& refused);
  static Group group_of(const etcdserverpb::MemberListResponse& list);
  static Group group_of(const raft::Configuration& configuration);
  static std::string to_text(const Group& group);
  static bool is_done(const node::MemberChange& change, const Group& group);
  static bool is_single_change(const Group& from, const Group& to);
  bool is_next(const Group& told) const;
  void on_list(const etcdserverpb::MemberListResponse& list, std::size_t first, std::string_view what);

  Findings& findings_;
  std::vector<Group> groups_;  // in the order of the log; the first is the one that was founded
  std::optional<Group> promised_;  // by a list: the next one
  std::vector<Refused> refused_;   // for what the next one will be: a leader knows it before it is committed
};

}  // namespace sim
