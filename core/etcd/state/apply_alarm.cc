#include "core/etcd/state/apply_alarm.h"

#include <algorithm>

#include "core/etcd/errors.h"

namespace etcd::inline lockstep_internal {

namespace {

Refusal refused_by_corruption(const node::Alarms& alarms) {
  return alarms.is_active(etcdserverpb::CORRUPT) ? Refusal(ErrorId::corrupt) : Refusal();
}

Refusal refused_as_growth(const node::Alarms& alarms) {
  if (const Refusal refused = refused_by_corruption(alarms)) return refused;
  return alarms.is_active(etcdserverpb::NOSPACE) ? Refusal(ErrorId::no_space) : Refusal();
}

// Looks in both branches and at any depth, regardless of which branch is taken.
bool has_put(const etcdserverpb::TxnRequest& request) {
  const auto is_put = [](const etcdserverpb::RequestOp& operation) {
    return operation.has_request_put() || (operation.has_request_txn() && has_put(operation.request_txn()));
  };
  return std::any_of(request.success().begin(), request.success().end(), is_put) ||
         std::any_of(request.failure().begin(), request.failure().end(), is_put);
}

}  // namespace

Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::PutRequest& /*request*/) { return refused_as_growth(alarms); }

Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::DeleteRangeRequest& /*request*/) {
  return refused_by_corruption(alarms);
}

Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::TxnRequest& request) {
  if (const Refusal refused = refused_by_corruption(alarms)) return refused;
  return alarms.is_active(etcdserverpb::NOSPACE) && has_put(request) ? Refusal(ErrorId::no_space) : Refusal();
}

Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::CompactionRequest& /*request*/) { return refused_by_corruption(alarms); }

Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::LeaseGrantRequest& /*request*/) { return refused_as_growth(alarms); }

Refusal refused_by(const node::Alarms& alarms, const etcdserverpb::LeaseRevokeRequest& /*request*/) {
  return refused_by_corruption(alarms);
}

}  // namespace etcd
