// core/etcd/forwarding/peer_round.h: one question to all other members of the group at once.
//   idle -> asking -> idle: everybody has answered, or had the time to
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/etcd/group.h"
#include "core/peer/peer_question.h"
#include "io/world.h"

namespace etcd {

struct PeerResponse {
  base::MemberId member;
  std::optional<std::string> answer;  // nothing: it was silent, refused, or does not know the question
  bool is_unimplemented = false;      // the last of these
};

class PeerRoundListener {
 public:
  // One for each other member, by id. On a turn of its own; may ask the next question.
  virtual void on_round_over(std::vector<PeerResponse> answers) = 0;

 protected:
  ~PeerRoundListener() = default;
};

class PeerRound final : private peer::PeerQuestionListener, private io::EndOfTurn {
 public:
  PeerRound(const io::World& world, PeerRoundListener& listener) : world_(world), listener_(listener) {}
  ~PeerRound() { stop(); }

  // From now on these are the others. Requires: idle.
  void follow(PeerAddresses others);
  const PeerAddresses& others() const { return others_; }

  // Each address of a member has this long. Requires: idle.
  void ask(std::string_view path, std::string_view request, base::Duration timeout);
  void stop();  // nobody hears of it; no effect when idle

 private:
  struct Asked {
    base::MemberId member;
    std::unique_ptr<peer::PeerQuestion> question;  // null: it has no address
    std::optional<std::string> answer;
  };
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer) override;
  void on_end_of_turn() override;

  const io::World& world_;
  PeerRoundListener& listener_;
  PeerAddresses others_;
  std::vector<Asked> asked_;
  std::size_t open_count_ = 0;
};

}  // namespace etcd
