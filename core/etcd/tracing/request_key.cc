#include "core/etcd/tracing/request_key.h"

#include <utility>

#include "core/api/kv.pb.h"
#include "core/etcd/state/txn.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {
namespace {

using etcdserverpb::RequestOp;

// A parse error is ignored, because the fields before the truncation are still set.
template <typename Request>
std::string first_key(std::string_view bytes) {
  Request request;
  node::parse(request, bytes);
  return std::move(*request.mutable_key());
}

std::string key_in(const google::protobuf::RepeatedPtrField<RequestOp>& operations) {
  if (operations.empty()) return {};
  const RequestOp& first = operations[0];
  switch (first.request_case()) {
    case RequestOp::kRequestPut: return first.request_put().key();
    case RequestOp::kRequestRange: return first.request_range().key();
    case RequestOp::kRequestDeleteRange: return first.request_delete_range().key();
    case RequestOp::kRequestTxn:
    case RequestOp::REQUEST_NOT_SET: break;
  }
  return {};
}

RequestKey txn_request_key(std::string_view bytes) {
  etcdserverpb::TxnRequest request;
  node::parse(request, bytes);
  std::string key = request.compare_size() > 0 ? request.compare(0).key() : key_in(request.success());
  if (key.empty()) key = key_in(request.failure());
  return {std::move(key), !is_read_only(request)};
}

}  // namespace

std::optional<RequestKey> request_key(std::string_view path, std::string_view bytes) {
  constexpr std::string_view kService = "/etcdserverpb.KV/";
  if (!path.starts_with(kService)) return std::nullopt;
  const std::string_view method = path.substr(kService.size());
  RequestKey asked;
  if (method == "Put") asked = {first_key<etcdserverpb::PutRequest>(bytes), true};
  if (method == "Range") asked = {first_key<etcdserverpb::RangeRequest>(bytes), false};
  if (method == "DeleteRange") asked = {first_key<etcdserverpb::DeleteRangeRequest>(bytes), true};
  if (method == "Txn") asked = txn_request_key(bytes);
  return asked.name.empty() ? std::nullopt : std::optional(std::move(asked));
}

}  // namespace etcd
