#include "core/service/state/idempotency_keys.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "core/base/codec.h"
#include "core/base/hash.h"
#include "core/node/backup/sha256.h"
#include "core/service/fingerprint.h"
#include "core/service/protocol.h"
#include "core/service/state/sessions.h"
#include "core/service/state/state.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

namespace {

using KeyRow = std::tuple<std::string, std::string, std::uint64_t, std::string>;

// These are part of the replicated rules.
constexpr int kKeysErasedPerTimer = 256;
constexpr lockstep::Duration kKeyErasingDelay = std::chrono::milliseconds(100);  // lets one entry erase several keys
constexpr lockstep::Duration kKeyTimerMax = std::chrono::minutes(1);             // a later key may have a shorter lifetime

// Within this time the store has deleted the rows of erased keys.
constexpr lockstep::Duration kKeyBytesDelay = std::chrono::seconds(5);

}  // namespace

std::string key_row(const ExpiryAndId& parts) { return lockstep::detail::encode(parts); }

ExpiryAndId split_key_row(std::string_view row_key) {
  ExpiryAndId parts;
  return lockstep::detail::decode(row_key, parts) ? parts : ExpiryAndId();
}

std::uint64_t key_id(std::string_view caller, std::string_view key) {
  node::Sha256 hash;
  hash.add(key);
  hash.add("\n");  // which no key contains
  hash.add(caller);
  return std::max<std::uint64_t>(base::ByteReader(hash.value()).u64(), 1);
}

void KeyIndex::on_stored(std::string_view row_key, std::string_view value, std::size_t omitted_bytes) {
  const auto [expiry, id] = split_key_row(row_key);
  expiries_.emplace(id, expiry);
  const std::uint64_t size = row_key.size() + value.size() + omitted_bytes;
  // Most keys expire in the last second.
  const lockstep::Time second = std::chrono::ceil<std::chrono::seconds>(expiry);
  (!bytes_.empty() && bytes_.rbegin()->first == second ? bytes_.rbegin()->second : bytes_[second]) += size;
  total_bytes_ += size;

  KeyRow row;
  if (!counts_callers_ || !lockstep::detail::decode(value, row)) return;
  const std::uint64_t caller = base::hash64(std::get<0>(row));
  if (callers_.emplace(id, caller).second) ++counts_[caller];
}

void KeyIndex::on_erased(std::string_view row_key) {
  const auto [expiry, id] = split_key_row(row_key);
  expiries_.erase(id);
  while (!bytes_.empty() && bytes_.begin()->first + kKeyBytesDelay < expiry) total_bytes_ -= bytes_.extract(bytes_.begin()).mapped();

  if (const auto caller = callers_.find(id); caller != callers_.end()) {
    if (--counts_[caller->second] == 0) counts_.erase(caller->second);
    callers_.erase(caller);
  }
}

std::optional<lockstep::Time> KeyIndex::expiry_of(std::uint64_t id) const {
  const auto found = expiries_.find(id);
  return found != expiries_.end() ? std::optional(found->second) : std::nullopt;
}

std::uint64_t KeyIndex::row_bytes(lockstep::Time now) const {
  std::uint64_t sum = total_bytes_;
  for (auto second = bytes_.begin(); second != bytes_.end() && second->first < now - kKeyBytesDelay; ++second) sum -= second->second;
  return sum;
}

std::uint32_t KeyIndex::count_of(std::string_view caller) const {
  const auto found = counts_.find(base::hash64(caller));
  return found != counts_.end() ? found->second : 0;
}

// A client may retry for half of the lifetime. The other half is for the way from its member into the log.
bool is_void(const Command& command, lockstep::Time keys_erased_until) {
  const auto until = std::chrono::floor<std::chrono::milliseconds>(keys_erased_until.time_since_epoch()) - command.key->lifetime / 2;
  return keys_erased_until > lockstep::Time() && until >= lockstep::Duration() &&
         static_cast<std::uint64_t>(until.count()) >= command.known_time();
}

IdempotencyKeys::IdempotencyKeys(const State& state, Transaction& rows)
    : state_(state), schema_(state.schema()), rows_(rows), now_(state.header().now) {}

bool IdempotencyKeys::is_full(const Command& command) const { return state_.tables().size(schema_.keys()) >= command.key->count_max; }

IdempotencyKeys::Oldest IdempotencyKeys::oldest() {
  const std::optional<std::string_view> row_key = rows_.seek(schema_.keys(), {}, lockstep::detail::Seek::at_or_after);
  return row_key ? Oldest{std::string(*row_key), split_key_row(*row_key).first} : Oldest();
}

std::optional<Answer> IdempotencyKeys::begin_write(const Command& command, std::string_view caller) {
  const std::optional<lockstep::Time> expiry = state_.expiry_of_key(command.key->id);
  if (!expiry) {
    if (is_full(command) && oldest().expiry > now_) return Answer::error(too_many_keys());
    return std::nullopt;
  }

  // If the disk cannot read the row, the transaction fails.
  KeyRow row;
  const std::string row_key = key_row({*expiry, command.key->id});
  const bool is_read = lockstep::detail::decode(rows_.get(schema_.keys(), row_key).value_or(""), row);
  auto& [owner, key, hash, answer] = row;
  const bool is_own_key = is_read && owner == caller && key == command.key->text;
  if (is_own_key && is_same_request(command, hash)) return Answer::decode(std::move(answer));
  return Answer::error(key_reused());
}

void IdempotencyKeys::end_write(const Command& command, std::string_view caller, std::string_view answer) {
  // The timer may be behind, which must not refuse a write.
  if (is_full(command)) rows_.erase(schema_.keys(), oldest().row_key);

  const lockstep::Time expiry = now_ + command.key->lifetime;
  const KeyRow row(caller, command.key->text, request_hash(command), answer);
  rows_.put(schema_.keys(), key_row({expiry, command.key->id}), lockstep::detail::encode(row));
  if (rows_.size(schema_.key_timer()) == 0) set_timer(expiry);
}

void IdempotencyKeys::on_timer() {
  Oldest first = oldest();
  for (int count = 0; count < kKeysErasedPerTimer && first.expiry <= now_; ++count) {
    rows_.erase(schema_.keys(), first.row_key);
    first = oldest();
  }
  if (rows_.size(schema_.keys()) == 0) return;
  set_timer(first.expiry);
}

// A timer that is due at once could fire again in this entry, and make its turn too long.
void IdempotencyKeys::set_timer(lockstep::Time expiry) {
  rows_.set_timer(schema_.key_timer(), {}, std::clamp(expiry + kKeyErasingDelay, now_ + lockstep::Duration(1), now_ + kKeyTimerMax));
}

}  // namespace service
