// core/peer/peer_question.h: one question to another member, at one address after the other.
//   idle -> asking -> idle: answered, or nobody did
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/client.h"
#include "io/callback.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

class PeerQuestion;

// `answer` is the message, or nothing when no address gave one in time. On a turn of its own; may ask the next question.
using OnPeerAnswer = io::CallbackOf<void(PeerQuestion& question, std::optional<std::string> answer)>;

class PeerQuestion final : private rpc::ClientCall {
 public:
  PeerQuestion(const io::World& world, std::vector<io::Address> addresses, OnPeerAnswer on_answer);
  ~PeerQuestion();

  // Each address has this long. Without a `request` the path says it all. Requires: idle, and there is an address.
  void ask(std::string_view path, base::Duration timeout, std::string_view request = {});
  void stop();  // without an answer; no effect when idle
  bool is_asking() const { return is_asking_; }
  const rpc::Status& last_status() const { return last_status_; }  // from the last address that was tried

 private:
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;
  void on_end_of_turn();
  void try_next();

  const io::World& world_;
  const std::vector<io::Address> addresses_;
  const OnPeerAnswer on_answer_;
  std::string path_;
  std::string request_;  // sealed, unless it is empty
  base::Duration timeout_{};
  std::size_t next_address_ = 0;
  bool is_asking_ = false;
  std::optional<std::string> answer_;
  rpc::Status last_status_;
  std::unique_ptr<rpc::Channel> channel_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace peer
