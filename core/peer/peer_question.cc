#include "core/peer/peer_question.h"

#include <utility>

#include "core/base/assert.h"
#include "core/peer/lineage_guard.h"
#include "core/peer/sealed.h"

namespace peer::inline lockstep_internal {

PeerQuestion::PeerQuestion(const io::World& world, std::vector<io::Address> addresses, OnPeerAnswer on_answer)
    : world_(world), addresses_(std::move(addresses)), on_answer_(on_answer) {}

PeerQuestion::~PeerQuestion() { stop(); }

void PeerQuestion::ask(std::string_view path, base::Duration timeout, std::string_view request) {
  ASSERT(!is_asking_);
  ASSERT(!addresses_.empty());
  is_asking_ = true;
  path_ = path;
  request_ = request.empty() ? std::string() : seal(request, path);
  timeout_ = timeout;
  next_address_ = 0;
  try_next();
}

void PeerQuestion::stop() {
  is_asking_ = false;
  hook_.cancel();
  channel_.reset();
}

void PeerQuestion::try_next() {
  answer_.reset();
  rpc::ChannelOptions options;
  options.connect_timeout = timeout_;
  channel_ = std::make_unique<rpc::Channel>(world_, addresses_[next_address_++], options, nullptr);
  rpc::CallOptions call;
  call.deadline = world_.clock.now() + timeout_;
  add_claim(world_, call);
  channel_->unary(path_, request_, call, *this);
}

// What changed on its way is no answer.
void PeerQuestion::on_message(std::string_view message) {
  if (const std::optional<std::string_view> bytes = unseal(message, path_)) answer_ = *bytes;
}

void PeerQuestion::on_status(const rpc::Status& status) {
  last_status_ = status;
  if (status.code != rpc::StatusCode::ok) answer_.reset();
  world_.loop.at_end_of_turn(hook_);
}

void PeerQuestion::on_end_of_turn() {
  channel_.reset();
  if (!answer_ && next_address_ < addresses_.size()) return try_next();
  is_asking_ = false;
  on_answer_(*this, std::exchange(answer_, std::nullopt));
}

}  // namespace peer
