#include "sim/etcd/lease/lock_oracle.h"

#include <algorithm>

#include "sim/report/words.h"

namespace sim::etcd {

void LockOracle::on_held(const std::string& lock, const OperationName& owner, base::Duration now, base::Duration until) {
  ++held_;
  if (ended_.count(owner) > 0) {  // the answer was on its way when the lease ended
    late_.insert(owner);
    return;
  }
  const auto [held, is_first] = locks_.try_emplace(lock, Held{owner, now, until});
  if (is_first) return;
  const Held before = held->second;
  held->second = {owner, now, until};
  if (before.until <= now || ended_.count(before.owner) > 0) return;
  findings_.safety(kName, "client " + std::to_string(owner.client) + " was given the lock " + lock + " while client " + std::to_string(before.owner.client) +
                              " owned it: since " + seconds_text(before.since) + ", and on a lease that stands until " + seconds_text(before.until),
                   Subject{owner, {}, {}, before.owner});
}

// Whoever was given the lock since was so because the lease of the one before had ended. Nobody may be told any more that it stands, whoever
// has ended it.
void LockOracle::on_extended(const std::string& lock, const OperationName& owner, base::Duration asked, base::Duration until) {
  const auto held = locks_.find(lock);
  if (held == locks_.end() || late_.count(owner) > 0) return;
  Held& last = held->second;
  if (last.owner == owner) {
    last.until = std::max(last.until, until);
  } else if (asked > last.since) {
    findings_.safety(kName, "client " + std::to_string(owner.client) + " was told that its lease stands, and owns the lock " + lock + ", though it asked at " +
                                seconds_text(asked) + " and client " + std::to_string(last.owner.client) + " had been given it at " + seconds_text(last.since),
                     Subject{owner, {}, {}, last.owner});
  }
}

void LockOracle::on_left(const std::string& lock, const OperationName& owner) {
  const auto held = locks_.find(lock);
  if (held != locks_.end() && held->second.owner == owner) locks_.erase(held);
}

void LockOracle::accuse(const OperationName& owner, const std::string& what) {
  findings_.safety(kName, "client " + std::to_string(owner.client) + ", line " + std::to_string(owner.number) + ": " + what, Subject{owner, {}, {}, {}});
}

}  // namespace sim::etcd
