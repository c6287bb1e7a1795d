#include "sim/etcd/state/state_requests.h"

#include <algorithm>
#include <iterator>

#include "core/api/auth.pb.h"
#include "core/api/auth_record.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/maintenance.pb.h"
#include "sim/etcd/model/validation_model.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

namespace pb = etcdserverpb;
using ::etcd::CommandKind;

std::string open_end() { return {'\0'}; }

StateEntry entry_with(CommandKind kind, const google::protobuf::MessageLite& message) { return {kind, message.SerializeAsString(), {}, 0}; }

template <typename Request>
Request named(const std::string& name) {
  Request request;
  request.set_name(name);
  return request;
}

StateEntry user_grant_entry(const std::string& user, const std::string& role) {
  pb::AuthUserGrantRoleRequest request;
  request.set_user(user);
  request.set_role(role);
  return entry_with(CommandKind::user_grant_role, request);
}

StateEntry permission_entry(const std::string& role, const authpb::Permission& permission) {
  auto request = named<pb::AuthRoleGrantPermissionRequest>(role);
  *request.mutable_perm() = permission;
  return entry_with(CommandKind::role_grant_permission, request);
}

}  // namespace

std::string StateRequests::key() {
  const std::vector<ModelKeyValue> live = state_.model.range(open_end(), open_end(), state_.model.revision(), 0).kvs;
  if (live.empty() || one_in(3)) return one_of<std::string>({"a", "b", "c", "d", "e", "f"});
  const std::string known = one_of(live).key;
  return known.size() == 1 && one_in(8) ? known + '\0' : known;
}

std::string StateRequests::range_end(const std::string& first) {
  const std::uint64_t kind = below_(5);
  if (kind < 2) return kind == 0 ? std::string() : open_end();
  return kind == 2 ? first + '\0' : key() + (one_in(2) ? open_end() : "");
}

std::int64_t StateRequests::revision() {
  const Model& model = state_.model;
  const auto any = static_cast<std::int64_t>(below_(static_cast<std::uint64_t>(model.revision())));
  return std::max<std::int64_t>(1, draw_number_near(one_of<std::int64_t>({model.revision(), model.compacted(), any})));
}

std::int64_t StateRequests::lease() {
  std::vector<std::int64_t> live;
  for (const auto& [id, lives] : state_.leases.all()) {
    if (state_.model.lease(id) != nullptr) live.push_back(id);
  }
  return live.empty() || one_in(5) ? one_of<std::int64_t>({1, 2, 3, -1, INT64_MAX, INT64_MIN, 0}) : one_of(live);
}

pb::PutRequest StateRequests::put() {
  pb::PutRequest request;
  request.set_key(key());
  request.set_ignore_value(one_in(8));
  request.set_ignore_lease(one_in(8));
  if (!request.ignore_value()) request.set_value(one_of<std::string>({"1", "2", "", "10", std::string(5000, 'v')}));
  if (!request.ignore_lease() && one_in(state_.leases.count(state_.index) > 0 ? 2 : 12)) request.set_lease(lease());
  request.set_prev_kv(one_in(3));
  return request;
}

pb::DeleteRangeRequest StateRequests::erase() {
  pb::DeleteRangeRequest request;
  request.set_key(key());
  if (one_in(2)) request.set_range_end(range_end(request.key()));
  request.set_prev_kv(one_in(2));
  return request;
}

pb::RangeRequest StateRequests::range() {
  pb::RangeRequest request;
  request.set_key(one_in(3) ? open_end() : key());
  request.set_range_end(range_end(request.key()));
  if (one_in(3)) request.set_revision(revision());
  const std::int64_t count = state_.model.range(request.key(), request.range_end(), state_.model.revision(), 0).count;
  if (one_in(2)) request.set_limit(std::max<std::int64_t>(1, draw_number_near(one_in(2) ? 1 : count)));
  if (one_in(2)) {
    request.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(below_(3)));
    request.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(below_(5)));
  }
  request.set_keys_only(one_in(6));
  request.set_count_only(one_in(8));
  const ModelKeyValue* const some = state_.model.find(key(), state_.model.revision());
  if (some == nullptr || !one_in(3)) return request;
  if (one_in(2)) request.set_min_mod_revision(draw_number_near(some->mod_revision));
  if (one_in(2)) request.set_max_mod_revision(draw_number_near(some->mod_revision));
  if (one_in(3)) request.set_min_create_revision(draw_number_near(some->create_revision));
  if (one_in(3)) request.set_max_create_revision(draw_number_near(some->create_revision));
  return request;
}

pb::Compare StateRequests::compare() {
  pb::Compare condition;
  condition.set_key(key());
  if (one_in(4)) condition.set_range_end(range_end(condition.key()));
  condition.set_result(static_cast<pb::Compare::CompareResult>(below_(4)));
  condition.set_target(static_cast<pb::Compare::CompareTarget>(below_(5)));
  const ModelKeyValue* const found = state_.model.find(condition.key(), state_.model.revision());
  const ModelKeyValue current = found != nullptr ? *found : ModelKeyValue();
  if (condition.target() == pb::Compare::VERSION) condition.set_version(draw_number_near(current.version));
  if (condition.target() == pb::Compare::CREATE) condition.set_create_revision(draw_number_near(current.create_revision));
  if (condition.target() == pb::Compare::MOD) condition.set_mod_revision(draw_number_near(current.mod_revision));
  if (condition.target() == pb::Compare::VALUE) condition.set_value(one_of<std::string>({current.value, current.value + '\0', ""}));
  if (condition.target() == pb::Compare::LEASE) condition.set_lease(one_in(2) ? lease() : current.lease);
  return condition;
}

pb::TxnRequest StateRequests::txn(int depth) {
  pb::TxnRequest request;
  for (std::uint64_t i = below_(3); i > 0; --i) *request.add_compare() = compare();
  for (auto* const branch : {request.mutable_success(), request.mutable_failure()}) {
    for (std::uint64_t i = below_(4); i > 0; --i) {
      pb::RequestOp& operation = *branch->Add();
      const std::uint64_t kind = below_(depth < 2 ? 6 : 5);
      if (kind < 2) *operation.mutable_request_put() = put();
      else if (kind < 4) *operation.mutable_request_range() = range();
      else if (kind == 4) *operation.mutable_request_delete_range() = erase();
      else *operation.mutable_request_txn() = txn(depth + 1);
      if (invalid_in(request)) branch->RemoveLast();
    }
  }
  return request;
}

pb::TxnRequest StateRequests::txn_of_writes() {
  const auto any_key = [this] { return std::string(1, static_cast<char>('a' + below_(6))); };
  pb::TxnRequest request;
  for (std::uint64_t left = 8; left > 0 && !invalid_in(request); --left) {
    pb::RequestOp* operation = nullptr;
    for (pb::TxnRequest* at = &request; operation == nullptr;) {
      auto* const branch = one_in(4) ? at->mutable_failure() : at->mutable_success();
      const bool ends_with_txn = !branch->empty() && branch->rbegin()->has_request_txn();
      if (ends_with_txn && one_in(2)) at = branch->rbegin()->mutable_request_txn();
      else if (one_in(6)) at = branch->Add()->mutable_request_txn();
      else operation = branch->Add();
    }
    if (one_in(2)) {
      operation->mutable_request_put()->set_key(any_key());
      continue;
    }
    operation->mutable_request_delete_range()->set_key(any_key());
    if (!one_in(4)) operation->mutable_request_delete_range()->set_range_end(one_in(8) ? open_end() : any_key());
  }
  return request;
}

StateEntry StateRequests::key_entry() {
  const std::uint64_t kind = below_(12);
  if (kind < 5) return entry_with(CommandKind::put, put());
  if (kind < 7) return entry_with(CommandKind::delete_range, erase());
  return kind < 11 ? entry_with(CommandKind::txn, txn(0)) : compaction_entry();
}

StateEntry StateRequests::compaction_entry() {
  pb::CompactionRequest compaction;
  compaction.set_revision(revision());
  return entry_with(CommandKind::compact, compaction);
}

StateEntry StateRequests::lease_entry() {
  const std::uint64_t kind = below_(4);
  if (kind < 2) {
    pb::LeaseGrantRequest grant;
    grant.set_id(one_in(4) ? lease() : one_of<std::int64_t>({1, 2, 3, -1}));
    grant.set_ttl(one_in(4) ? draw_number_near(9'000'000'000) : 5);
    return entry_with(CommandKind::lease_grant, grant);
  }
  pb::LeaseRevokeRequest revoke;
  revoke.set_id(lease());
  if (kind == 2) return entry_with(CommandKind::lease_revoke, revoke);
  pb::LeaseCheckpointRequest checkpoints;
  for (std::uint64_t i = below_(3); i < 3; ++i) {
    pb::LeaseCheckpoint& one = *checkpoints.add_checkpoints();
    one.set_id(lease());
    one.set_remaining_ttl(static_cast<std::int64_t>(below_(6)));
  }
  return entry_with(CommandKind::lease_checkpoint, checkpoints);
}

StateEntry StateRequests::alarm_entry() {
  const ModelAlarms& active = state_.alarms.newest();
  const bool disarms = !active.empty() && !one_in(4);
  pb::AlarmRequest request;
  request.set_action(disarms || one_in(6) ? pb::AlarmRequest::DEACTIVATE : pb::AlarmRequest::ACTIVATE);
  request.set_alarm(disarms ? active.begin()->first : one_of<pb::AlarmType>({pb::NOSPACE, pb::CORRUPT}));
  request.set_memberid(disarms ? active.begin()->second : below_(3));
  return entry_with(CommandKind::alarm, request);
}

// Often a range that the role has, or the one right behind it.
authpb::Permission StateRequests::permission(const std::string& role) {
  authpb::Permission drawn;
  drawn.set_permtype(static_cast<authpb::Permission::Type>(below_(3)));
  drawn.set_key(key());
  drawn.set_range_end(range_end(drawn.key()));
  const auto found = state_.users.newest().roles().find(role);
  if (found == state_.users.newest().roles().end() || found->second.empty() || one_in(3)) return drawn;
  const auto& [first, end] = std::next(found->second.begin(), static_cast<std::ptrdiff_t>(below_(found->second.size())))->first;
  const bool is_adjacent = end > first && one_in(2);
  drawn.set_key(is_adjacent ? end : first);
  if (!is_adjacent) drawn.set_range_end(end);
  return drawn;
}

StateEntry StateRequests::auth_entry() {
  const auto user = one_of<std::string>({"u0", "u1", "u0", "u1", "root", "u2"});
  const auto role = one_of<std::string>({"r0", "r1", "r0", "r1", "root", "r2"});
  const std::uint64_t kind = below_(16);
  if (kind < 4) return permission_entry(role, permission(role));
  if (kind < 6) {
    const authpb::Permission range = permission(role);
    pb::AuthRoleRevokePermissionRequest request;
    request.set_role(role);
    request.set_key(range.key());
    request.set_range_end(range.range_end());
    return entry_with(CommandKind::role_revoke_permission, request);
  }
  if (kind < 8) return user_grant_entry(user, role);
  if (kind == 8) {
    auto request = named<pb::AuthUserRevokeRoleRequest>(user);
    request.set_role(role);
    return entry_with(CommandKind::user_revoke_role, request);
  }
  if (kind == 9) {
    auto request = named<pb::AuthUserAddRequest>(user);
    if (one_in(3)) request.mutable_options()->set_no_password(true);
    else request.set_hashedpassword("YQ==");
    return entry_with(CommandKind::user_add, request);
  }
  if (kind == 10) {
    auto request = named<pb::AuthUserChangePasswordRequest>(user);
    request.set_hashedpassword("Yg==");
    return entry_with(CommandKind::user_change_password, request);
  }
  if (kind == 11) return entry_with(CommandKind::user_delete, named<pb::AuthUserDeleteRequest>(user));
  if (kind == 12) return entry_with(CommandKind::role_add, named<pb::AuthRoleAddRequest>(role));
  if (kind == 13) {
    pb::AuthRoleDeleteRequest request;
    request.set_role(role);
    return entry_with(CommandKind::role_delete, request);
  }
  if (kind == 14)
    return {state_.users.newest().is_enabled() && one_in(2) ? CommandKind::auth_disable : CommandKind::auth_enable, {}, {}, 0};
  lockstep::records::Login login;
  login.set_user(user);
  login.set_token_prefix("token");
  login.set_auth_revision(state_.users.newest().revision() - (one_in(4) ? 1 : 0));
  return entry_with(CommandKind::login, login);
}

StateEntry StateRequests::entry() {
  const UserModel& users = state_.users.newest();
  const std::uint64_t kind = below_(40);
  const bool is_auth = kind >= 28 && state_.users.was_enabled();
  const bool is_alarm = !is_auth && (kind == 27 || (kind > 16 && !state_.alarms.newest().empty()));
  StateEntry drawn = is_auth ? auth_entry() : is_alarm ? alarm_entry() : kind % 5 == 4 ? lease_entry() : key_entry();
  if (!users.is_enabled()) return drawn;
  drawn.user = is_auth && !one_in(8) ? "root" : one_of<std::string>({"root", "u0", "u1", "u0", "u1", "u2", ""});
  drawn.auth_revision = drawn.user.empty() ? one_of<std::uint64_t>({0, ::etcd::kMemberRevision}) : users.revision() - (one_in(10) ? 1 : 0);
  return drawn;
}

std::vector<StateEntry> StateRequests::entries_that_enable_auth() {
  std::vector<StateEntry> entries = {entry_with(CommandKind::user_add, named<pb::AuthUserAddRequest>("root")),
                                     user_grant_entry("root", "root")};
  for (const std::string number : {"0", "1"}) {
    authpb::Permission range;
    range.set_permtype(authpb::Permission::READWRITE);
    range.set_key(number == "0" ? "a" : "c");
    range.set_range_end(number == "0" ? "d" : "f");
    entries.insert(entries.end(), {entry_with(CommandKind::user_add, named<pb::AuthUserAddRequest>("u" + number)),
                                   entry_with(CommandKind::role_add, named<pb::AuthRoleAddRequest>("r" + number)),
                                   permission_entry("r" + number, range), user_grant_entry("u" + number, "r" + number)});
  }
  entries.push_back({CommandKind::auth_enable, {}, {}, 0});
  return entries;
}

}  // namespace sim::etcd
