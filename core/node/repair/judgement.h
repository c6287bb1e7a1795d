// core/node/repair/judgement.h: decides from the other members' reports whether a repair may proceed, must wait, or is refused.
//
// A sound quorum is a majority of the voters whose stores are in use and have one state hash at a common index. While members are
// unreachable, the repair waits. It is refused only on evidence that too many voters are damaged.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/checks.pb.h"
#include "core/api/cluster.pb.h"
#include "core/base/ids.h"
#include "core/base/time.h"

namespace node::inline lockstep_internal {

using lockstep::records::RepairReport;

// The member that polls.
struct DamagedMember {
  base::ClusterId cluster;  // none if unknown
  base::MemberId member;    // if none, it is the member with one of these peer URLs
  std::vector<std::string> peer_urls = {};
  bool acknowledges_entries = false;  // it runs Raft, and its log is not full
  base::MemberId followed = {};       // its leader, if it runs Raft
};

struct SurveyResult {
  std::string refusal;                       // empty: there is no evidence against a repair
  std::string obstacle;                      // for the operator: why there is no sound quorum
  etcdserverpb::MemberListResponse members;  // the leader's list, or the newest one of another sound member; may be empty
  const etcdserverpb::Member* find(base::MemberId member) const;
  base::MemberId listed_id;  // the ID of the damaged member; none if the list does not have it
  std::set<base::MemberId> successors;
  std::set<base::MemberId> removed;
  // A sound leader that has no alarm, and from whose state no sound voter is known to differ. It may lack a sound quorum.
  base::MemberId undisputed_leader;
  // The sound quorum that has confirmed the repair, or empty. `leader` is one of its members, or none if the repair must wait.
  std::set<base::MemberId> quorum;
  base::MemberId leader;
};

// `silent` is the number of peers without a report.
SurveyResult judge_reports(const DamagedMember& self, const std::vector<RepairReport>& reports, std::size_t silent);

// Remembers the last sound quorum, so that a repair survives the loss of one of its members. That loss is likely, because a leader reads
// its whole store for a snapshot, and may then find damage of its own.
//
// Other damaged members wait for a confirmed repair. So the confirmation expires unless a member of that quorum leads.
class Confirmation {
 public:
  static constexpr base::Duration kLifetime = std::chrono::seconds(10);

  // Takes each result in turn. While the confirmation holds, the result gets its quorum, and is no refusal.
  void review(SurveyResult& result, base::Instant now);
  bool holds() const { return !quorum_.empty(); }

 private:
  std::set<base::MemberId> quorum_;
  base::Instant expires_at_;
};

}  // namespace node
