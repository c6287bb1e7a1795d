#include "sim/etcd/lease/lock_oracle.h"

#include <algorithm>

#include "core/base/format.h"
#include "sim/exemptions.h"
#include "sim/report/words.h"

namespace sim::etcd::inline lockstep_internal {

void LockOracle::on_held(const std::string& lock, const OperationName& owner, base::Duration now, base::Duration until) {
  ++held_;
  if (ended_.count(owner) > 0 && findings_.exempt(Exemption::lock_of_revoked_lease)) {  // the response was in flight when the lease ended
    late_.insert(owner);
    return;
  }
  const auto [held, is_first] = locks_.try_emplace(lock, Held{owner, now, until});
  if (is_first) return;
  const Held before = held->second;
  held->second = {owner, now, until};
  if (before.until <= now || (ended_.count(before.owner) > 0 && findings_.exempt(Exemption::lock_of_revoked_lease))) return;
  findings_.safety(kName,
                   base::format("client {} acquired the lock {} while client {} held it: since {}, with a lease that is valid until {}",
                                owner.client, lock, before.owner.client, seconds_text(before.since), seconds_text(before.until)),
                   Subject{owner, {}, {}, before.owner});
}

// If another client has acquired the lock since, the previous owner's lease has ended, by expiry or by revocation. No later response may
// report that lease as alive.
void LockOracle::on_extended(const std::string& lock, const OperationName& owner, base::Duration asked, base::Duration until) {
  const auto held = locks_.find(lock);
  if (held == locks_.end() || late_.count(owner) > 0) return;
  Held& last = held->second;
  if (last.owner == owner) {
    last.until = std::max(last.until, until);
  } else if (asked > last.since) {
    findings_.safety(kName,
                     base::format("client {} received confirmation that its lease is alive and that it holds the lock {}, "
                                  "but it sent that request at {} and client {} had acquired the lock at {}",
                                  owner.client, lock, seconds_text(asked), last.owner.client, seconds_text(last.since)),
                     Subject{owner, {}, {}, last.owner});
  }
}

void LockOracle::on_left(const std::string& lock, const OperationName& owner) {
  const auto held = locks_.find(lock);
  if (held != locks_.end() && held->second.owner == owner) locks_.erase(held);
}

void LockOracle::accuse(const OperationName& owner, const std::string& what) {
  findings_.safety(kName, base::format("client {}, line {}: {}", owner.client, owner.number, what), Subject{owner, {}, {}, {}});
}

}  // namespace sim::etcd
