#include "core/etcd/state/access.h"

#include "core/etcd/errors.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

// --- single checks --------------------------------------------------------------------------------------

Refusal Access::as_admin() const {
  if (is_free()) return {};
  if (who().user.empty()) return ErrorId::user_empty;
  const User* const user = users_->find_user(who().user);
  if (user == nullptr) return ErrorId::user_not_found;
  return user->is_root() ? Refusal() : ErrorId::permission_denied;
}

Refusal Access::as_any_user() const { return is_free() || who().auth_revision != 0 ? Refusal() : ErrorId::user_empty; }

Refusal Access::is_still_valid() const {
  return who().auth_revision == 0 || who().auth_revision == users_->revision() ? Refusal() : ErrorId::auth_old_revision;
}

const User* Access::find_user(Refusal& refused) const {
  if (is_free()) return nullptr;
  if (who().auth_revision == 0) {
    refused = ErrorId::user_empty;
    return nullptr;
  }
  if (who().auth_revision < users_->revision()) {
    refused = ErrorId::auth_old_revision;
    return nullptr;
  }
  const User* const user = users_->find_user(who().user);
  if (user == nullptr) refused = ErrorId::permission_denied;
  return user == nullptr || user->is_root() ? nullptr : user;
}

const KeyRanges& Access::ranges(const User& user, Way way) const {
  const UserRanges& both = users_->ranges_of(user.roles);
  return way == Way::read ? both.readable : both.writable;
}

Refusal Access::covers(Way way, std::string_view key, std::string_view end) const {
  Refusal refused;
  const User* const user = find_user(refused);
  if (user == nullptr) return refused;
  return ranges(*user, way).covers(key, end) ? Refusal() : ErrorId::permission_denied;
}

// A user with the role `root` passes, even if the auth revision has changed since it was authenticated.
Refusal Access::covers_keys_of(Way way, LeaseId id) const {
  const Lease* const lease = leases_->find(id);
  Refusal refused;
  if (lease == nullptr || lease->keys.empty() || !as_admin()) return refused;
  const User* const user = find_user(refused);
  if (user == nullptr) return refused;
  return ranges(*user, way).covers(lease->keys) ? Refusal() : ErrorId::permission_denied;
}

Refusal Access::reads(std::string_view key, std::string_view end) const { return covers(Way::read, key, end); }
Refusal Access::writes(std::string_view key, std::string_view end) const { return covers(Way::write, key, end); }
Refusal Access::reads_keys_of(LeaseId id) const { return covers_keys_of(Way::read, id); }
Refusal Access::writes_keys_of(LeaseId id) const { return covers_keys_of(Way::write, id); }

// --- commands -------------------------------------------------------------------------------------------

// A put with a lease needs write permission for all keys of that lease, because its author could revoke it and so delete them.
Refusal refused_by(const Access& access, const etcdserverpb::PutRequest& request) {
  if (const Refusal refused = access.writes(request.key(), {})) return refused;
  if (const Refusal refused = access.writes_keys_of(LeaseId{request.lease()})) return refused;
  return request.prev_kv() ? access.reads(request.key(), {}) : Refusal();
}

Refusal refused_by(const Access& access, const etcdserverpb::DeleteRangeRequest& request) {
  if (const Refusal refused = access.writes(request.key(), request.range_end())) return refused;
  return request.prev_kv() ? access.reads(request.key(), request.range_end()) : Refusal();
}

Refusal refused_by(const Access& access, const etcdserverpb::LeaseRevokeRequest& request) {
  return access.writes_keys_of(LeaseId{request.id()});
}

Refusal TxnAccess::run(const Access& access, const io::Slice& slice, io::Budget& budget) {
  do {
    budget.pay(io::Work::operation);
    if (const Refusal refused = step(access)) return refused;
  } while (!is_done() && !slice.is_over());
  return {};
}

Refusal TxnAccess::step(const Access& access) {
  Level& level = levels_.back();
  if (level.part == Part::compare) {
    if (level.next == level.request->compare_size()) {
      level = {level.request, Part::success, 0};
      return {};
    }
    const etcdserverpb::Compare& compare = level.request->compare(level.next++);
    return access.reads(compare.key(), compare.range_end());
  }
  const auto& operations = level.part == Part::success ? level.request->success() : level.request->failure();
  if (level.next < operations.size()) return authorize_operation(access, operations[level.next++]);
  if (level.part == Part::success) level = {level.request, Part::failure, 0};
  else levels_.pop_back();
  return {};
}

Refusal TxnAccess::authorize_operation(const Access& access, const etcdserverpb::RequestOp& operation) {
  switch (operation.request_case()) {
    case etcdserverpb::RequestOp::kRequestRange:
      return access.reads(operation.request_range().key(), operation.request_range().range_end());
    case etcdserverpb::RequestOp::kRequestPut: return refused_by(access, operation.request_put());
    case etcdserverpb::RequestOp::kRequestDeleteRange: return refused_by(access, operation.request_delete_range());
    case etcdserverpb::RequestOp::kRequestTxn: levels_.push_back({&operation.request_txn(), Part::compare, 0}); return {};
    case etcdserverpb::RequestOp::REQUEST_NOT_SET: return {};
  }
  return {};
}

}  // namespace etcd
