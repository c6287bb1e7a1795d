// core/node/repair/survey.h: a damaged member polls the others, and judges their reports again in every round (judgement.h).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/node/group.h"
#include "core/node/repair/judgement.h"
#include "core/node/request/context.h"
#include "io/callback.h"

namespace node::inline lockstep_internal {

// Members repair themselves below the floor too (level.h), because the rise may need the damaged one. Releases before 0.3.0 could not
// read what a repair writes.
bool allows_repairs(const Members& members);

// What a running member responds.
RepairReport sound_report(const Context& context);

// Adds a peer whose ID is unknown or may change, with its position in the list as the key. Known addresses are not added again.
void add_unknown_peer(PeerAddresses& peers, const std::vector<io::Address>& addresses);

// Called about five times a second, on a separate turn. A refusal is reported only after it has held for several rounds.
using OnSurvey = io::CallbackOf<void(const SurveyResult& result)>;

class Survey final {
 public:
  // Starts with `peers`, and follows the member lists in their reports.
  Survey(const io::World& world, DamagedMember self, const PeerAddresses& peers, OnSurvey on_survey);
  Survey(const Survey&) = delete;
  Survey& operator=(const Survey&) = delete;
  ~Survey() { stop(); }

  // Sends a RepairRequest to the result's leader, unless the previous one is in flight. Later results show its effect.
  void request(const SurveyResult& result, base::MemberId member, base::MemberId new_id);
  // Logs at intervals what the repair waits for, or that the result has no sound quorum.
  void log_waiting(std::string_view what, const std::string& reason);
  void log_waiting(const SurveyResult& result) { log_waiting("a leader and a majority of sound voters", result.obstacle); }
  // Returns whether the survey's last result was confirmed.
  bool is_confirmed() const { return confirmation_.holds(); }
  void set_acknowledges_entries(bool acknowledges) { self_.acknowledges_entries = acknowledges; }
  void set_followed(base::MemberId leader) { self_.followed = leader; }
  void stop();

 private:
  void on_timer();
  void on_round_over(const std::vector<PeerResponse>& responses);
  void on_peer_answer(peer::PeerQuestion& /*question*/, const std::optional<std::string>& /*response*/) {}

  const io::World& world_;
  DamagedMember self_;
  const OnSurvey on_survey_;
  // Indexed by position, because the IDs in a member's flags may be outdated.
  PeerAddresses peers_;
  std::map<base::MemberId, RepairReport> damaged_;  // the last report of a damaged peer counts after it has stopped
  int refusal_count_ = 0;
  Confirmation confirmation_;
  base::Instant logged_at_;
  std::string logged_reason_;
  PeerRound round_{world_, io::call_to<&Survey::on_round_over>(this)};
  std::unique_ptr<peer::PeerQuestion> request_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
