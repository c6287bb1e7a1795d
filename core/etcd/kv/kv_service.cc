#include "core/etcd/kv/kv_service.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "core/base/mark.h"
#include "core/etcd/command.h"
#include "core/etcd/errors.h"
#include "core/etcd/kv/txn_validation.h"
#include "core/etcd/request/quota_cost.h"
#include "core/etcd/state/txn.h"
#include "core/etcd/txn_decoder.h"
#include "core/etcd/validation.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

namespace {

// Discarding them visits every field by reflection, which is slow. This looks only at the messages; it requires that they nest no other.
template <typename Message>
bool may_have_unknown_fields(const Message& message) {
  return !Message::GetReflection()->GetUnknownFields(message).empty();
}

bool may_have_unknown_fields(const etcdserverpb::RequestOp& operation) {
  if (may_have_unknown_fields<etcdserverpb::RequestOp>(operation) || operation.has_request_txn()) return true;
  if (operation.has_request_put()) return may_have_unknown_fields(operation.request_put());
  if (operation.has_request_range()) return may_have_unknown_fields(operation.request_range());
  return may_have_unknown_fields(operation.request_delete_range());
}

bool may_have_unknown_fields(const etcdserverpb::TxnRequest& txn) {
  const auto any = [](const auto& parts) {
    return std::any_of(parts.begin(), parts.end(), [](const auto& part) { return may_have_unknown_fields(part); });
  };
  return may_have_unknown_fields<etcdserverpb::TxnRequest>(txn) || any(txn.compare()) || any(txn.success()) || any(txn.failure());
}

// Proposes the client's request. Requires: the request is valid.
template <typename Request>
void write(ServiceContext& context, node::Pool<node::WriteOperation>& operations, CommandKind kind, rpc::UnaryCall& call,
           Request& request) {
  if (may_have_unknown_fields(request)) request.DiscardUnknownFields();
  operations.take(context, operations).start(call, encode_command(kind, request), quota_cost(request));
}

}  // namespace

KvService::KvService(ServiceContext& context)
    : slices_(context.loop, std::chrono::microseconds(context.config.tuning.range_at_once_us)),
      range_(context, slices_),
      range_stream_(context, slices_),
      put_(context, writes_),
      delete_range_(context, writes_),
      txn_(context, slices_, writes_),
      compact_(context) {}

void KvService::add_to(rpc::Server& server) {
  server.add_unary("/etcdserverpb.KV/Range", range_);
  server.add_stream("/etcdserverpb.KV/RangeStream", range_stream_);
  server.add_unary("/etcdserverpb.KV/Put", put_);
  server.add_unary("/etcdserverpb.KV/DeleteRange", delete_range_);
  server.add_unary("/etcdserverpb.KV/Txn", txn_);
  server.add_unary("/etcdserverpb.KV/Compact", compact_);
}

void KvService::Range::serve(rpc::UnaryCall& call, etcdserverpb::RangeRequest& request) {
  if (const std::optional<ErrorId> refused = validate(request)) return call.fail(to_status(*refused));
  if (const auto refused = context_.refused_by_standby(request.serializable())) return call.fail(to_status(*refused));
  if (request.serializable()) return reader_.answer(call, request, context_.world.clock.now());
  operations_.take(context_, reader_, operations_).start(call, request);
}

void KvService::Put::serve(rpc::UnaryCall& call, etcdserverpb::PutRequest& request) {
  if (const std::optional<ErrorId> refused = validate(request)) return call.fail(to_status(*refused));
  write(context_, operations_, CommandKind::put, call, request);
}

void KvService::DeleteRange::serve(rpc::UnaryCall& call, etcdserverpb::DeleteRangeRequest& request) {
  if (const std::optional<ErrorId> refused = validate(request)) return call.fail(to_status(*refused));
  write(context_, operations_, CommandKind::delete_range, call, request);
}

void KvService::Txn::serve(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request) {
  // The fixed price of a call covers parsing only for small requests, so charge the budget for a request with many parts.
  constexpr int kPartsOfPiece = 4;
  const int parts = request.compare_size() + request.success_size() + request.failure_size();
  context_.loop.budget().pay(io::Work::piece_parsed, static_cast<std::uint64_t>(parts / kPartsOfPiece));
  const std::optional<ErrorId> refused = validate(request, context_.config.max_txn_ops);
  if (refused) return call.fail(to_status(*refused));
  is_read_only(request) ? read(call, request) : write(context_, writes_, CommandKind::txn, call, request);
}

void KvService::Txn::read(rpc::UnaryCall& call, etcdserverpb::TxnRequest& request) {
  const bool may_be_stale = is_serializable(request);
  if (const auto refused = context_.refused_by_standby(may_be_stale)) return call.fail(to_status(*refused));
  if (may_be_stale) return reader_.answer(call, request);
  reads_.take(context_, reader_, reads_).start(call, request);
}

// The queue is limited, because each waiting transaction holds its bytes in memory and takes up to half a second.
bool KvService::Txn::take_large(rpc::UnaryCall& call, std::string_view bytes) {
  const Limits& limits = context_.config.tuning.limits;
  if (!TxnDecoder::is_large(bytes, limits.large_txn_fields)) return false;
  if (context_.machine.off_loop().task_count() >= limits.large_txns_waiting) {
    context_.world.observer.reached(base::Mark::txn_refused_as_many_wait);
    call.fail(to_status(ErrorId::request_too_many_requests));
    return true;
  }
  context_.world.observer.reached(base::Mark::txn_read_by_worker);
  LargeTxnListener& listener = *this;
  context_.machine.off_loop().run(std::make_unique<LargeTxn>(call, bytes, context_.config.max_txn_ops, listener));
  return true;
}

// The order of errors is the same as for small requests: parse errors, then the member's state, then validation.
void KvService::Txn::on_checked(rpc::UnaryCall& call, CheckedTxn& txn) {
  if (txn.refused == ErrorId::unmarshal_failed) return call.fail(to_status(*txn.refused));
  if (!admit_call(call, txn.request)) return;
  if (txn.refused) return call.fail(to_status(*txn.refused));
  if (txn.command.empty()) return read(call, txn.request);
  writes_.take(context_, writes_).start(call, txn.command, txn.quota_cost);
}

void KvService::Compact::serve(rpc::UnaryCall& call, etcdserverpb::CompactionRequest& request) {
  request.DiscardUnknownFields();
  operations_.take(context_, operations_).start(call, request);
}

}  // namespace etcd
