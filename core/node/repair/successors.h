// core/node/repair/successors.h: the leader's part when a member returns under a new ID (replacement.h).
//
// One change removes the old ID and adds the new one as a marked learner. The mark is in the configuration, so any leader can promote it.
#pragma once

#include <map>
#include <memory>

#include "core/node/forwarding/peer_round.h"
#include "core/node/request/context.h"
#include "core/peer/peer_question.h"

namespace node::inline lockstep_internal {

class Successors final {
 public:
  explicit Successors(Context& context) : context_(context) {}
  Successors(const Successors&) = delete;
  Successors& operator=(const Successors&) = delete;
  ~Successors() { stop(); }

  // The process repeats its request until the change shows. The leader agrees once the old ID has been silent for five seconds, and the
  // process at its peer URLs confirms the new one. So a second process cannot evict a running member.
  void on_request(base::MemberId old_id, base::MemberId new_id);
  // The leader or the configuration has changed. May be called from within a call into the replica.
  void schedule_promotion();
  void stop();

 private:
  struct Silence {
    base::Instant since;
    base::Instant last_look;
  };

  bool is_silent(base::MemberId member);
  bool may_change() const;
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> response);
  void on_timer();
  void on_round_over(const std::vector<PeerResponse>& responses);
  PeerAddresses to_promote() const;

  Context& context_;
  std::map<base::MemberId, Silence> silences_;
  base::MemberId old_id_;  // the old ID in the request that is being confirmed
  base::MemberId new_id_;
  std::unique_ptr<peer::PeerQuestion> confirmation_;
  base::LogIndex goal_;  // the commit index when the round began
  bool is_looking_ = false;
  PeerRound round_{context_.world, io::call_to<&Successors::on_round_over>(this)};
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
