// core/node/repair/survey.h: a damaged member polls the others, to learn whether a sound quorum can repair it.
//
// A sound quorum is a majority of the voters whose stores are in use and have one state hash at a common index. While members are
// unreachable, the repair waits. It is refused only on evidence: too many voters are damaged, or the feature level is too low.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/api/checks.pb.h"
#include "core/api/cluster.pb.h"
#include "core/node/forwarding/peer_round.h"
#include "core/node/group.h"
#include "core/node/request/context.h"

namespace node {

using lockstep::records::RepairReport;

// What a running member responds.
RepairReport sound_report(const Context& context);

// The member that polls.
struct DamagedMember {
  base::ClusterId cluster;  // none if unknown
  base::MemberId member;    // if none, it is the member with one of these peer URLs
  std::vector<std::string> peer_urls = {};
};

struct SurveyResult {
  std::string refusal;                       // empty: there is no evidence against a repair
  etcdserverpb::MemberListResponse members;  // the leader's list, or that of another sound member; may be empty
  const etcdserverpb::Member* find(base::MemberId member) const;
  base::MemberId listed_id;  // of the damaged member; none if the list does not have it
  std::set<base::MemberId> successors;
  std::set<base::MemberId> removed;
  // Set only if a sound quorum includes the leader.
  base::MemberId leader;
  std::set<base::MemberId> quorum;
};

// `silent` is the number of peers without a report.
SurveyResult judge_reports(const DamagedMember& self, const std::vector<RepairReport>& reports, std::size_t silent);

// For peers whose IDs are unknown or may change: the key is the position in the list. Known addresses are not added again.
void add_unknown_peer(PeerAddresses& peers, const std::vector<io::Address>& addresses);

class SurveyListener {
 public:
  // Called about five times a second, on a separate turn. A refusal is reported only after it has held for several rounds.
  virtual void on_survey(const SurveyResult& result) = 0;

 protected:
  ~SurveyListener() = default;
};

class Survey final : private PeerRoundListener, private peer::PeerQuestionListener, private io::Timer {
 public:
  // Starts with `peers`, and follows the member lists in their reports.
  Survey(const io::World& world, DamagedMember self, const PeerAddresses& peers, SurveyListener& listener);
  Survey(const Survey&) = delete;
  Survey& operator=(const Survey&) = delete;
  ~Survey() { stop(); }

  // Sends a RepairRequest to the result's leader, unless the previous one is in flight. Later results show its effect.
  void request(const SurveyResult& result, base::MemberId member, base::MemberId new_id);
  // Logs at intervals that the repair is waiting.
  void log_waiting();
  void stop();

 private:
  void on_timer() override;
  void on_round_over(std::vector<PeerResponse> responses) override;
  void on_peer_answer(peer::PeerQuestion& /*question*/, std::optional<std::string> /*response*/) override {}

  const io::World& world_;
  const DamagedMember self_;
  SurveyListener& listener_;
  // Indexed by position, because the IDs in a member's flags may be outdated.
  PeerAddresses peers_;
  std::map<base::MemberId, RepairReport> damaged_;  // the last report of a damaged peer counts after it has stopped
  int refusal_count_ = 0;
  base::Instant warn_at_;
  PeerRound round_{world_, *this};
  std::unique_ptr<peer::PeerQuestion> request_;
};

}  // namespace node
