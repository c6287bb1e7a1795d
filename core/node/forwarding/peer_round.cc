#include "core/node/forwarding/peer_round.h"

#include <utility>

#include "core/base/assert.h"

namespace node::inline lockstep_internal {

void PeerRound::follow(PeerAddresses others) {
  ASSERT(open_count_ == 0);
  if (others == others_) return;
  others_ = std::move(others);
  asked_.clear();
  for (const auto& [member, addresses] : others_) {
    asked_.push_back({member,
                      addresses.empty()
                          ? nullptr
                          : std::make_unique<peer::PeerQuestion>(world_, addresses, io::call_to<&PeerRound::on_peer_answer>(this)),
                      std::nullopt});
  }
}

void PeerRound::ask(std::string_view path, std::string_view request, base::Duration timeout) {
  ASSERT(open_count_ == 0);
  for (Asked& one : asked_) {
    one.answer.reset();
    if (one.question == nullptr) continue;
    ++open_count_;
    one.question->ask(path, timeout, request);
  }
  if (open_count_ == 0) world_.loop.on_next_turn(hook_);
}

void PeerRound::stop() {
  open_count_ = 0;
  hook_.cancel();
  for (const Asked& one : asked_) {
    if (one.question != nullptr) one.question->stop();
  }
}

void PeerRound::on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer) {
  ASSERT(open_count_ > 0);
  for (Asked& one : asked_) {
    if (one.question.get() != &question) continue;
    one.answer = std::move(answer);
    break;
  }
  if (--open_count_ == 0) on_end_of_turn();
}

void PeerRound::on_end_of_turn() {
  std::vector<PeerResponse> answers;
  answers.reserve(asked_.size());
  for (Asked& one : asked_) {
    answers.push_back({one.member, std::exchange(one.answer, std::nullopt)});
  }
  on_over_(std::move(answers));
}

}  // namespace node
