#include "sim/etcd/model/lease_log.h"

#include <algorithm>

#include "core/api/lease.pb.h"
#include "core/base/assert.h"
#include "core/node/parse.h"

namespace sim::etcd::inline lockstep_internal {

std::int64_t LeaseLife::remaining_ttl(base::LogIndex index) const {
  const auto newest = std::find_if(checkpoints.rbegin(), checkpoints.rend(), [&](const auto& one) { return one.first <= index; });
  return newest == checkpoints.rend() ? 0 : newest->second;
}

bool LeaseLog::replay(const ::etcd::CommandView& command, base::LogIndex index, Model& model) {
  if (command.kind == ::etcd::CommandKind::lease_grant) {
    etcdserverpb::LeaseGrantRequest grant;
    if (!node::parse(grant, command.message)) return false;
    if (model.grant(grant.id(), grant.ttl())) lives_[grant.id()].push_back({index, grant.ttl()});
    return true;
  }
  if (command.kind == ::etcd::CommandKind::lease_revoke) {
    etcdserverpb::LeaseRevokeRequest revoke;
    if (!node::parse(revoke, command.message)) return false;
    const ModelLease* const lease = model.lease(revoke.id());
    if (lease == nullptr) return true;
    const auto keys = static_cast<std::int64_t>(lease->keys.size());
    model.revoke(revoke.id());
    lives_.at(revoke.id()).back().end = {index, model.revision(), keys};
    return true;
  }
  ASSERT(command.kind == ::etcd::CommandKind::lease_checkpoint);
  etcdserverpb::LeaseCheckpointRequest checkpoint;
  if (!node::parse(checkpoint, command.message)) return false;
  for (const etcdserverpb::LeaseCheckpoint& one : checkpoint.checkpoints()) {
    if (model.lease(one.id()) != nullptr) lives_.at(one.id()).back().checkpoints.emplace_back(index, one.remaining_ttl());
  }
  return true;
}

const std::vector<LeaseLife>& LeaseLog::lives(std::int64_t lease) const {
  static const std::vector<LeaseLife> kNone;
  const auto found = lives_.find(lease);
  return found == lives_.end() ? kNone : found->second;
}

const LeaseLife* LeaseLog::find(std::int64_t lease, base::LogIndex index) const {
  const std::vector<LeaseLife>& own = lives(lease);
  const auto life = std::find_if(own.begin(), own.end(), [&](const LeaseLife& one) { return one.is_at(index); });
  return life == own.end() ? nullptr : &*life;
}

std::size_t LeaseLog::count(base::LogIndex index) const {
  return static_cast<std::size_t>(std::count_if(lives_.begin(), lives_.end(), [&](const auto& one) { return find(one.first, index) != nullptr; }));
}

}  // namespace sim::etcd
