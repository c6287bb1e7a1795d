#include "sim/etcd/state/state_reference.h"

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/short_text.h"
#include "core/base/assert.h"
#include "core/node/parse.h"
#include "sim/etcd/model/alarm_rules.h"
#include "sim/etcd/model/txn_model.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::CommandKind;
using ::etcd::ErrorId;

template <typename Message>
Message message_of(const std::string& bytes) {
  Message message;
  const bool is_parsed = node::parse(message, bytes);
  ASSERT(is_parsed);
  return message;
}

template <typename Response>
std::string text_with_revision(Response response) {
  const std::int64_t revision = response.header().revision();
  response.clear_header();
  return "revision " + std::to_string(revision) + " " + lockstep::detail::short_text(response);
}

// A put or a delete acts like a transaction of that one operation.
ExpectedResponse expect_of_keys(Model& model, const StateEntry& entry) {
  etcdserverpb::TxnRequest txn;
  if (entry.kind == CommandKind::txn) txn = message_of<etcdserverpb::TxnRequest>(entry.message);
  if (entry.kind == CommandKind::put) *txn.add_success()->mutable_request_put() = message_of<etcdserverpb::PutRequest>(entry.message);
  if (entry.kind == CommandKind::delete_range)
    *txn.add_success()->mutable_request_delete_range() = message_of<etcdserverpb::DeleteRangeRequest>(entry.message);
  const TxnAnswer answer = run_txn(model, txn);
  if (!answer && answer.error() == ModelRefusal::revision) return {{ErrorId::compacted, ErrorId::future_rev}, {}};
  if (!answer) return {{answer.error() == ModelRefusal::lease ? ErrorId::lease_not_found : ErrorId::key_not_found}, {}};
  if (entry.kind == CommandKind::txn) return {{}, text_with_revision(*answer)};
  const etcdserverpb::ResponseOp& only = answer->responses(0);
  return {{}, only.has_response_put() ? text_with_revision(only.response_put()) : text_with_revision(only.response_delete_range())};
}

ModelNo lease_error(const Model& model, const StateEntry& entry) {
  constexpr std::int64_t kTtlMax = 9'000'000'000;
  if (entry.kind == CommandKind::lease_revoke) {
    const bool exists = model.lease(message_of<etcdserverpb::LeaseRevokeRequest>(entry.message).id()) != nullptr;
    return exists ? ModelNo() : ErrorId::lease_not_found;
  }
  if (entry.kind != CommandKind::lease_grant) return {};
  const auto grant = message_of<etcdserverpb::LeaseGrantRequest>(entry.message);
  if (grant.id() == 0) return ErrorId::lease_not_found;
  if (grant.ttl() > kTtlMax) return ErrorId::lease_ttl_too_large;
  return model.lease(grant.id()) != nullptr ? ErrorId::lease_exist : ModelNo();
}

}  // namespace

ExpectedResponse StateReference::apply(const StateEntry& entry) {
  index = index.next();
  const CommandKind kind = entry.kind;
  const ::etcd::CommandView command{kind, entry.message};
  bool is_read = kind != CommandKind::alarm || alarms.replay(entry.message, index);
  ModelNo error = refused_by(alarms, command, is_read);
  if (!error) error = users.replay({kind, entry.message, ::etcd::author_of({0, entry.user, entry.auth_revision})}, index, model, is_read);
  ASSERT(is_read);
  if (error) return {{*error}, {}};
  if (kind == CommandKind::put || kind == CommandKind::delete_range || kind == CommandKind::txn) return expect_of_keys(model, entry);
  if (kind == CommandKind::compact) {
    const std::int64_t revision = message_of<etcdserverpb::CompactionRequest>(entry.message).revision();
    if (!model.compact(revision)) error = revision > model.revision() ? ErrorId::future_rev : ErrorId::compacted;
  }
  if (kind == CommandKind::lease_grant || kind == CommandKind::lease_revoke || kind == CommandKind::lease_checkpoint) {
    error = lease_error(model, entry);
    leases.replay(command, index, model);
  }
  return error ? ExpectedResponse{{*error}, {}} : ExpectedResponse();
}

std::string comparable(CommandKind kind, const std::string& response) {
  if (kind == CommandKind::put) return text_with_revision(message_of<etcdserverpb::PutResponse>(response));
  if (kind == CommandKind::delete_range) return text_with_revision(message_of<etcdserverpb::DeleteRangeResponse>(response));
  return kind == CommandKind::txn ? text_with_revision(message_of<etcdserverpb::TxnResponse>(response)) : std::string();
}

}  // namespace sim::etcd
