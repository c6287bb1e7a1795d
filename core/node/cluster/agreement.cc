#include "core/node/cluster/agreement.h"

#include <utility>

#include "core/base/assert.h"
#include "core/node/request/running_application.h"

namespace node::inline lockstep_internal {

namespace {
constexpr base::Duration kAnswerTimeout = std::chrono::seconds(2);
}  // namespace

Agreement::Agreement(Context& context, std::string_view path, base::Duration interval)
    : world_(context.world),
      path_(path),
      interval_(interval),
      member_(context),
      replica_(context.replica),
      reconciler_(context, [this](const Reconciler::Result& result) {
        if (result) on_agreed();
      }) {}

Agreement::~Agreement() { pause(); }

void Agreement::on_leader(base::MemberId leader) {
  const bool is_self = leader == replica_.identity().member;
  if (is_stopped_ || is_self == is_leading_) return;
  is_leading_ = is_self;
  pause();
  if (is_leading_) world_.clock.arm(timer_, world_.clock.now());
}

void Agreement::on_group() {
  PeerAddresses others = peers_of(replica_.configuration(), replica_.identity().member);
  if (others == others_) return;
  pause();
  others_ = std::move(others);
  questions_.clear();
  for (const auto& other : others_) {
    if (!other.second.empty())
      questions_.push_back(std::make_unique<peer::PeerQuestion>(world_, other.second, io::call_to<&Agreement::on_peer_answer>(this)));
  }
  if (is_leading_) world_.clock.arm(timer_, world_.clock.now());
}

void Agreement::stop() {
  is_stopped_ = true;
  is_leading_ = false;
  pause();
}

void Agreement::pause() {
  timer_.disarm();
  for (const std::unique_ptr<peer::PeerQuestion>& question : questions_) question->stop();
  reconciler_.cancel();
}

void Agreement::on_timer() {
  if (interval_ == base::Duration(0)) return;
  if (member_.application != nullptr && member_.application->may_refuse_build()) {
    return world_.clock.arm(timer_, world_.clock.now() + member_.config.heartbeat_interval / 10);
  }
  if (is_reached()) return world_.clock.arm(timer_, world_.clock.now() + interval_);
  answers_.assign(others_.size() - questions_.size(), std::nullopt);
  open_count_ = questions_.size();
  for (const std::unique_ptr<peer::PeerQuestion>& question : questions_) question->ask(path_, kAnswerTimeout);
  if (open_count_ == 0) propose_from_poll();
}

void Agreement::on_peer_answer(peer::PeerQuestion& /*question*/, std::optional<std::string> answer) {
  ASSERT(open_count_ > 0);
  answers_.push_back(std::move(answer));
  if (--open_count_ == 0) propose_from_poll();
}

void Agreement::propose_from_poll() {
  world_.observer.log(io::Level::debug, "polled the other members", {{"path", std::string_view(path_)}});
  world_.clock.arm(timer_, world_.clock.now() + interval_);
  const std::optional<std::string> command = next(answers_);
  if (command) static_cast<void>(reconciler_.propose_in_term(*command));  // the next poll repeats a lost one
}

}  // namespace node
