// The part of the replay (replay.h) that applies the rules of idempotency keys.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "core/node/level_list.h"
#include "core/service/protocol.h"
#include "sim/service/replay.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr lockstep::Duration kKeyTimerDelay = std::chrono::milliseconds(100);

}  // namespace

bool Replay::allows_keys() const {
  return node::Level{level_} >= node::Level::idempotency_keys && schema_ && schema_->keys_since <= version_;
}

// nullopt: the call runs.
std::optional<Replay::Fate> Replay::check_key(const ::service::CallKey& key) {
  if (!allows_keys()) effect_.problem = "has an idempotency key, which a member may still ignore";
  effect_.call.key = key.text;
  const std::optional<Execution> known = keys_.find(effect_.call, now(), key.count_max);
  if (!known) {
    if (used_keys_.contains({effect_.call.caller, effect_.call.key})) reference_.on_late_retry();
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
  used_keys_.emplace(effect_.call.caller, effect_.call.key);
  effect_.changes.push_back({"$keys", lockstep::detail::encode(place), std::string()});
  if (!timers_.contains({"$key_timer", ""})) set_timer("$key_timer", "", place.first + kKeyTimerDelay);
}

bool Replay::erase_expired_key() {
  const std::optional<KeyMemory::Place> place = keys_.erase_expired(now());
  if (place) effect_.changes.push_back({"$keys", lockstep::detail::encode(*place), std::nullopt});
  return place.has_value();
}

void Replay::on_key_timer() {
  for (int count = 0; count < 256 && erase_expired_key();) ++count;
  if (keys_.size() == 0) return set_timer("$key_timer", "", std::nullopt);
  set_timer("$key_timer", "", std::max(keys_.first_expiry() + kKeyTimerDelay, now() + lockstep::Duration(1)));
}

}  // namespace sim::service
