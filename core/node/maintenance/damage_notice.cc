#include "core/node/maintenance/damage_notice.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/api/checks.pb.h"
#include "core/node/forwarding/paths.h"

namespace node::inline lockstep_internal {

namespace {
constexpr base::Duration kDamageHeardWithin = std::chrono::seconds(1);
constexpr base::Duration kAskAgainAfter = std::chrono::milliseconds(100);  // about the time to commit an alarm
}  // namespace

void DamageNotice::begin(const wal::Identity& self, const PeerAddresses& others, base::MemberId leader, base::Duration within) {
  std::vector<io::Address> addresses;
  const auto add = [&](const std::vector<io::Address>& more) { addresses.insert(addresses.end(), more.begin(), more.end()); };
  if (const auto found = others.find(leader); found != others.end()) add(found->second);
  for (const auto& [member, its] : others) {
    if (member != leader) add(its);
  }
  lockstep::records::DamagedMember message;
  message.set_cluster_id(self.cluster.value());
  message.set_member_id(self.member.value());
  begin(std::move(addresses), kPeerDamagedPath, message.SerializeAsString(), within);
}

void DamageNotice::begin(std::vector<io::Address> addresses, std::string_view path, std::string message, base::Duration within) {
  path_ = path;
  message_ = std::move(message);
  until_ = world_.clock.now() + within;
  if (!addresses.empty())
    question_ = std::make_unique<peer::PeerQuestion>(world_, std::move(addresses), io::call_to<&DamageNotice::on_peer_answer>(this));
  send_notice();
}

void DamageNotice::stop() {
  timer_.disarm();
  question_.reset();
}

void DamageNotice::send_notice() {
  world_.clock.arm(timer_, until_);
  if (question_ != nullptr) question_->ask(path_, kDamageHeardWithin, message_);
}

void DamageNotice::on_peer_answer(peer::PeerQuestion& /*question*/, const std::optional<std::string>& answer) {
  if (answer) return end(true);
  world_.clock.arm(timer_, std::min(until_, world_.clock.now() + kAskAgainAfter));
}

void DamageNotice::on_timer() {
  if (world_.clock.now() >= until_) return end(false);
  send_notice();
}

void DamageNotice::end(bool is_reported) {
  stop();
  on_reported_(is_reported);
}

}  // namespace node
