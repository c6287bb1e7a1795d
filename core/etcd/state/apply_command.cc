#include "core/etcd/state/apply_command.h"

#include <optional>
#include <string_view>
#include <type_traits>

#include "core/api/membership.pb.h"
#include "core/etcd/command.h"
#include "core/etcd/errors.h"
#include "core/etcd/state/access.h"
#include "core/etcd/state/apply_alarm.h"
#include "core/etcd/state/apply_auth.h"
#include "core/etcd/state/apply_kv.h"
#include "core/etcd/state/apply_lease.h"
#include "core/etcd/state/apply_standby.h"
#include "core/etcd/txn_decoder.h"
#include "core/node/level_list.h"
#include "core/node/parse.h"
#include "core/node/state/node_commands.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

// A command that is being applied.
struct Entry {
  const CommandView& command;
  base::EntryId id;
  const Author author;
  const Header& header;  // the header of the response, except for its revision
  std::string* answer;
  EntryRun& run;
  const node::Level understood;

  bool is_answered() const { return answer != nullptr; }
  base::Result<bool> refuse(ErrorId why) const {
    run.note_refusal(why);
    if (answer != nullptr) node::append_error(*answer, why);
    return true;
  }
};

// Returns false if the message does not match the command's kind.
using Application = base::Result<bool> (*)(OpenStore& store, const Entry& entry);

Access access_of(const OpenStore& store, const Entry& entry) { return {store.users(), store.leases(), entry.author}; }

ResponseLimit response_limit_of(const OpenStore& store, const Entry& entry) {
  return {entry.run.limits().write_response_bytes, store.members().level() >= node::Level::release_0_3};
}

// Applies a command of the KV or Lease service, whose message is the client's request.
template <typename Request>
base::Result<bool> apply_request(OpenStore& store, const Entry& entry) {
  Request request;
  if (!node::parse(request, entry.command.message)) return false;
  if (const Refusal refused = refused_by(store.alarms(), request)) return entry.refuse(*refused);
  if (const Refusal refused = refused_by(access_of(store, entry), request)) return entry.refuse(*refused);
  const base::Result<Refusal> refused = apply(store.store(), store.leases(), request, entry.header, entry.answer);
  if (!refused) return base::fail(refused.error());
  if (*refused) entry.run.note_refusal(**refused);
  return true;
}

// Begins to apply a client's request that may change any number of keys.
template <typename Request>
base::Result<bool> begin_request(OpenStore& store, const Entry& entry) {
  Request request;
  if (!node::parse(request, entry.command.message)) return false;
  if (const Refusal refused = refused_by(store.alarms(), request)) return entry.refuse(*refused);
  if (const Refusal refused = refused_by(access_of(store, entry), request)) return entry.refuse(*refused);
  if constexpr (std::is_same_v<Request, etcdserverpb::DeleteRangeRequest>) {
    entry.run.begin(store.store(), make_entry(store.store(), request, entry.header, entry.is_answered(), response_limit_of(store, entry)));
  } else {
    entry.run.begin(store.store(), make_entry(store.store(), store.leases(), request, entry.header, entry.is_answered()));
  }
  return true;
}

base::Result<bool> begin_txn(OpenStore& store, const Entry& entry) {
  const std::string_view message = entry.command.message;
  if (TxnDecoder::is_large(message, entry.run.limits().large_txn_fields)) {
    entry.run.begin(store.store(), make_large_entry(store, std::string(message), access_of(store, entry), entry.header, entry.is_answered(),
                                                    response_limit_of(store, entry), entry.run.limits().large_txn_piece_bytes));
    return true;
  }
  etcdserverpb::TxnRequest request;
  if (!node::parse(request, message)) return false;
  if (const Refusal refused = refused_by(store.alarms(), request)) return entry.refuse(*refused);
  entry.run.begin(store.store(),
                  make_entry(store, request, access_of(store, entry), entry.header, entry.is_answered(), response_limit_of(store, entry)));
  return true;
}

base::Result<bool> apply_compaction(OpenStore& store, const Entry& entry) {
  base::Result<bool> applied = apply_request<etcdserverpb::CompactionRequest>(store, entry);
  store.compactor().on_compaction();
  return applied;
}

base::Result<bool> apply_cluster_version(OpenStore& store, const Entry& entry) {
  membershippb::ClusterVersionSetRequest request;
  if (!node::parse(request, entry.command.message) || !node::parse_version(request.ver())) return false;
  store.members().set_cluster_version(request, store.downgrade().target());
  if (entry.answer != nullptr) node::begin_ok(*entry.answer);
  return true;
}

Header current_header(const OpenStore& store, const Entry& entry) {
  Header header = entry.header;
  header.revision = store.store().current();
  return header;
}

base::Result<bool> apply_downgrade(OpenStore& store, const Entry& entry) {
  membershippb::DowngradeInfoSetRequest request;
  if (!node::parse(request, entry.command.message)) return false;
  const std::optional<node::Version> target = node::parse_version(request.ver());
  if (request.enabled() && !target) return false;
  const std::string& cluster_version = store.members().cluster_version();
  if (request.enabled()) {
    if (const Refusal refused = refused_downgrade(node::parse_version(cluster_version), store.downgrade(), *target))
      return entry.refuse(*refused);
  }
  store.downgrade().set(request);
  if (entry.answer == nullptr) return true;
  node::begin_ok(*entry.answer);
  append_header(*entry.answer, current_header(store, entry));
  etcdserverpb::DowngradeResponse response;
  response.set_version(node::to_major_minor(cluster_version));
  static_cast<void>(response.AppendToString(entry.answer));
  return true;
}

base::Result<bool> apply_for_node(OpenStore& store, const Entry& entry) {
  etcdserverpb::ResponseHeader header;
  header.set_cluster_id(entry.header.cluster.value());
  header.set_member_id(entry.header.member.value());
  header.set_revision(to_signed(store.store().current()));
  header.set_raft_term(entry.header.term.value());
  return node::apply_node_command(store, static_cast<std::uint8_t>(entry.command.kind), entry.command.message, entry.understood, header,
                                  entry.answer);
}

// Applies a command of the Auth service. The author's permission is checked first.
template <typename Request>
base::Result<bool> apply_auth(OpenStore& store, const Entry& entry) {
  Request request;
  if (!node::parse(request, entry.command.message)) return false;
  if (const Refusal refused = access_of(store, entry).as_admin()) return entry.refuse(*refused);
  if (const Refusal refused = change(store.users(), request)) return entry.refuse(*refused);
  if (entry.answer == nullptr) return true;
  node::begin_ok(*entry.answer);
  append_header(*entry.answer, current_header(store, entry));
  return true;
}

base::Result<bool> begin_role_removal(OpenStore& store, const Entry& entry) {
  etcdserverpb::AuthRoleDeleteRequest request;
  if (!node::parse(request, entry.command.message)) return false;
  if (const Refusal refused = access_of(store, entry).as_admin()) return entry.refuse(*refused);
  if (const Refusal refused = refused_by(store.users(), request)) return entry.refuse(*refused);
  entry.run.begin(store.store(), make_entry(store, request, entry.header, entry.is_answered()));
  return true;
}

base::Result<bool> apply_login(OpenStore& store, const Entry& entry) {
  lockstep::records::Login login;
  if (!node::parse(login, entry.command.message)) return false;
  etcdserverpb::AuthenticateResponse response;
  if (const Refusal refused = log_in(store.users(), login, entry.id.index, *response.mutable_token())) return entry.refuse(*refused);
  if (entry.answer == nullptr) return true;
  node::begin_ok(*entry.answer);
  append_header(*entry.answer, current_header(store, entry));
  static_cast<void>(response.AppendToString(entry.answer));
  return true;
}

base::Result<bool> apply_standby_step(OpenStore& store, const Entry& entry) {
  standby::Step step;
  if (!node::parse(step, entry.command.message)) return false;
  if (!entry.author.is_member || !apply_step(store, step, entry.id.index, entry.run)) return entry.refuse(ErrorId::raft_proposal_dropped);
  if (entry.answer != nullptr && !entry.run.is_open()) node::begin_ok(*entry.answer);
  return true;
}

base::Result<bool> apply_standby_control(OpenStore& store, const Entry& entry) {
  standby::ControlRequest request;
  if (!node::parse(request, entry.command.message)) return false;
  if (const Refusal refused = access_of(store, entry).as_admin()) return entry.refuse(*refused);
  apply_control(store.standby(), request);
  if (entry.answer == nullptr) return true;
  node::begin_ok(*entry.answer);
  static_cast<void>(store.standby().state().AppendToString(entry.answer));
  return true;
}

base::Result<bool> refuse_on_standby(OpenStore& /*store*/, const Entry& entry) { return entry.refuse(ErrorId::standby); }

Application application_of(CommandKind kind) {
  switch (kind) {
    case CommandKind::put: return apply_request<etcdserverpb::PutRequest>;
    case CommandKind::delete_range: return begin_request<etcdserverpb::DeleteRangeRequest>;
    case CommandKind::txn: return begin_txn;
    case CommandKind::compact: return apply_compaction;
    case CommandKind::set_cluster_version: return apply_cluster_version;
    case CommandKind::lease_grant: return apply_request<etcdserverpb::LeaseGrantRequest>;
    case CommandKind::lease_revoke: return begin_request<etcdserverpb::LeaseRevokeRequest>;
    case CommandKind::lease_checkpoint: return apply_request<etcdserverpb::LeaseCheckpointRequest>;
    case CommandKind::publish_member:
    case CommandKind::raise_level:
    case CommandKind::alarm: return apply_for_node;
    case CommandKind::auth_enable: return apply_auth<etcdserverpb::AuthEnableRequest>;
    case CommandKind::auth_disable: return apply_auth<etcdserverpb::AuthDisableRequest>;
    case CommandKind::user_add: return apply_auth<etcdserverpb::AuthUserAddRequest>;
    case CommandKind::user_delete: return apply_auth<etcdserverpb::AuthUserDeleteRequest>;
    case CommandKind::user_change_password: return apply_auth<etcdserverpb::AuthUserChangePasswordRequest>;
    case CommandKind::user_grant_role: return apply_auth<etcdserverpb::AuthUserGrantRoleRequest>;
    case CommandKind::user_revoke_role: return apply_auth<etcdserverpb::AuthUserRevokeRoleRequest>;
    case CommandKind::role_add: return apply_auth<etcdserverpb::AuthRoleAddRequest>;
    case CommandKind::role_delete: return begin_role_removal;
    case CommandKind::role_grant_permission: return apply_auth<etcdserverpb::AuthRoleGrantPermissionRequest>;
    case CommandKind::role_revoke_permission: return apply_auth<etcdserverpb::AuthRoleRevokePermissionRequest>;
    case CommandKind::login: return apply_login;
    case CommandKind::downgrade: return apply_downgrade;
    case CommandKind::standby_step: return apply_standby_step;
    case CommandKind::standby_control: return apply_standby_control;
  }
  return nullptr;
}

template <typename Message>
bool is_message(std::string_view bytes) {
  Message message;
  return node::parse(message, bytes);
}

template <typename Message, typename Test>
bool is_message(std::string_view bytes, const Test& test) {
  Message message;
  return node::parse(message, bytes) && test(message);
}

}  // namespace

bool is_applicable(std::string_view command, node::Level understood, const Limits& limits) {
  const std::optional<CommandView> view = decode_command(command);
  if (!view) return false;
  const std::string_view bytes = view->message;
  switch (view->kind) {
    case CommandKind::put: return is_message<etcdserverpb::PutRequest>(bytes);
    case CommandKind::delete_range: return is_message<etcdserverpb::DeleteRangeRequest>(bytes);
    case CommandKind::txn: return TxnDecoder::is_large(bytes, limits.large_txn_fields) || is_message<etcdserverpb::TxnRequest>(bytes);
    case CommandKind::compact: return is_message<etcdserverpb::CompactionRequest>(bytes);
    case CommandKind::set_cluster_version:
      return is_message<membershippb::ClusterVersionSetRequest>(bytes,
                                                                [](const auto& set) { return node::parse_version(set.ver()).has_value(); });
    case CommandKind::lease_grant: return is_message<etcdserverpb::LeaseGrantRequest>(bytes);
    case CommandKind::lease_revoke: return is_message<etcdserverpb::LeaseRevokeRequest>(bytes);
    case CommandKind::lease_checkpoint: return is_message<etcdserverpb::LeaseCheckpointRequest>(bytes);
    case CommandKind::publish_member:
    case CommandKind::raise_level:
    case CommandKind::alarm: return node::is_applicable_node_command(static_cast<std::uint8_t>(view->kind), bytes, understood);
    case CommandKind::auth_enable: return is_message<etcdserverpb::AuthEnableRequest>(bytes);
    case CommandKind::auth_disable: return is_message<etcdserverpb::AuthDisableRequest>(bytes);
    case CommandKind::user_add: return is_message<etcdserverpb::AuthUserAddRequest>(bytes);
    case CommandKind::user_delete: return is_message<etcdserverpb::AuthUserDeleteRequest>(bytes);
    case CommandKind::user_change_password: return is_message<etcdserverpb::AuthUserChangePasswordRequest>(bytes);
    case CommandKind::user_grant_role: return is_message<etcdserverpb::AuthUserGrantRoleRequest>(bytes);
    case CommandKind::user_revoke_role: return is_message<etcdserverpb::AuthUserRevokeRoleRequest>(bytes);
    case CommandKind::role_add: return is_message<etcdserverpb::AuthRoleAddRequest>(bytes);
    case CommandKind::role_delete: return is_message<etcdserverpb::AuthRoleDeleteRequest>(bytes);
    case CommandKind::role_grant_permission: return is_message<etcdserverpb::AuthRoleGrantPermissionRequest>(bytes);
    case CommandKind::role_revoke_permission: return is_message<etcdserverpb::AuthRoleRevokePermissionRequest>(bytes);
    case CommandKind::login: return is_message<lockstep::records::Login>(bytes);
    case CommandKind::downgrade:
      return is_message<membershippb::DowngradeInfoSetRequest>(
          bytes, [](const auto& set) { return !set.enabled() || node::parse_version(set.ver()); });
    case CommandKind::standby_step: return is_message<standby::Step>(bytes);
    case CommandKind::standby_control: return is_message<standby::ControlRequest>(bytes);
  }
  return false;
}

base::Status apply_command(OpenStore& store, const replica::Command& command, node::Level understood, const Header& header,
                           std::string* answer, EntryRun& run) {
  const std::optional<CommandView> view = decode_command(command.bytes);
  Application application = view ? application_of(view->kind) : nullptr;
  if (application != nullptr && store.standby().is_active() && changes_data(view->kind)) application = refuse_on_standby;
  base::Result<bool> applied = application != nullptr
                                   ? application(store, {*view, command.id, author_of(command.requester), header, answer, run, understood})
                                   : false;
  if (!applied) return base::fail(applied.error());
  if (*applied) return {};
  // A newer version wrote this entry. Every member of this version stops at it.
  return base::fail(base::Code::invalid, "the log entry " + base::to_text(command.id) +
                                             " holds a command that this version does not know; use the version that wrote it");
}

}  // namespace etcd
