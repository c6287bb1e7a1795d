// The part of the replay (replay.h) that applies the rules of idempotency keys.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "core/service/protocol.h"
#include "sim/service/model/replay.h"

namespace sim::service::inline lockstep_internal {

namespace {

lockstep::Time key_timer_deadline(lockstep::Time expiry, lockstep::Time now) {
  return std::clamp(expiry + std::chrono::milliseconds(100), now + lockstep::Duration(1), now + std::chrono::minutes(1));
}

std::string whole_write(const Call& call) {
  return lockstep::detail::encode(std::tuple(call.caller, call.key, call.method->name, lockstep::detail::encode(*call.request)));
}

}  // namespace

bool Replay::allows_keys() const { return schema_ && schema_->keys_since <= version_; }

// Returns nullopt if the call's handler must run.
std::optional<Replay::Fate> Replay::check_key(const ::service::Command& command) {
  const ::service::CallKey& key = *command.key;
  if (!allows_keys()) effect_.problem = "has an idempotency key, which a member may still ignore";
  effect_.call.key = key.text;
  const std::optional<Execution> known = keys_.find(effect_.call, now(), key.count_max);
  if (!known) {
    const lockstep::Time known_time{std::chrono::milliseconds(static_cast<std::int64_t>(command.known_time()))};
    if (keys_erased_until_ >= known_time + key.lifetime / 2) return Fate::too_old;
    if (used_keys_.contains(whole_write(effect_.call))) reference_.on_late_retry();
    return std::nullopt;
  }
  effect_.answer = known->answer;
  const std::string& error = known->error_message;
  return error == ::service::key_reused().message || error == ::service::too_many_keys().message ? Fate::refused_for_key : Fate::repeated;
}

void Replay::store_key(const ::service::CallKey& key, const Execution& execution) {
  if (keys_.size() >= key.count_max) erase_expired_key();
  const KeyMemory::Place place(now() + key.lifetime, key.id);
  keys_.add(effect_.call, execution, place);
  used_keys_.insert(whole_write(effect_.call));
  effect_.changes.push_back({"$keys", lockstep::detail::encode(place), std::string()});
  if (!timers_.contains({"$key_timer", ""})) set_timer("$key_timer", "", key_timer_deadline(place.first, now()));
}

bool Replay::erase_expired_key() {
  const std::optional<KeyMemory::Place> place = keys_.erase_expired(now());
  if (place) effect_.changes.push_back({"$keys", lockstep::detail::encode(*place), std::nullopt});
  if (place) keys_erased_until_ = std::max(keys_erased_until_, place->first);
  return place.has_value();
}

void Replay::on_key_timer() {
  for (int count = 0; count < 256 && erase_expired_key();) ++count;
  if (keys_.size() == 0) return set_timer("$key_timer", "", std::nullopt);
  set_timer("$key_timer", "", key_timer_deadline(keys_.first_expiry(), now()));
}

}  // namespace sim::service
