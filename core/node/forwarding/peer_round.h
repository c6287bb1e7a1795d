// core/node/forwarding/peer_round.h: sends one request to all other members in parallel, and collects the responses.
//   idle -> asking -> idle: every member has responded or timed out
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/node/group.h"
#include "core/peer/peer_question.h"
#include "io/callback.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

struct PeerResponse {
  base::MemberId member;
  std::optional<std::string> answer;  // nullopt: the request has failed or timed out
};

// One response per other member, sorted by ID. Called on a separate turn; may start the next round.
using OnRoundOver = io::CallbackOf<void(std::vector<PeerResponse> answers)>;

class PeerRound final {
 public:
  PeerRound(const io::World& world, OnRoundOver on_over) : world_(world), on_over_(on_over) {}
  ~PeerRound() { stop(); }

  // Sets the members that later rounds go to. Requires: idle.
  void follow(PeerAddresses others);
  const PeerAddresses& others() const { return others_; }

  // `timeout` applies to each address of a member. Requires: idle.
  void ask(std::string_view path, std::string_view request, base::Duration timeout);
  void stop();  // no callback follows; no effect when idle

 private:
  struct Asked {
    base::MemberId member;
    std::unique_ptr<peer::PeerQuestion> question;  // null: it has no address
    std::optional<std::string> answer;
  };
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer);
  void on_end_of_turn();

  const io::World& world_;
  const OnRoundOver on_over_;
  PeerAddresses others_;
  std::vector<Asked> asked_;
  std::size_t open_count_ = 0;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
