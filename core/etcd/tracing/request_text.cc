#include "core/etcd/tracing/request_text.h"

#include <array>
#include <chrono>
#include <cstdio>

#include "core/api/kv.pb.h"
#include "core/etcd/state/txn.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

namespace {

using etcdserverpb::Compare;
using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::PutRequest;
using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

constexpr int kShownDepthMax = 8;  // the limit for nested transactions

// Fields with other values than their defaults, with a space between them.
class Fields {
 public:
  Fields& text(std::string_view name, std::string_view value) {
    return value.empty() ? *this : add(name, "\"" + base::escaped_utf8(value) + "\"");
  }
  Fields& number(std::string_view name, std::int64_t value) { return value == 0 ? *this : add(name, std::to_string(value)); }
  Fields& flag(std::string_view name, bool value) { return value ? add(name, "true") : *this; }
  Fields& add(std::string_view name, std::string_view value) {
    if (!text_.empty()) text_ += ' ';
    text_ += name;
    text_ += ':';
    text_ += value;
    return *this;
  }
  std::string take() { return std::move(text_); }

 private:
  std::string text_;
};

std::string trace_text_of(const PutRequest& request, std::size_t value_size) {
  std::string text = Fields()
                         .text("key", request.key())
                         .number("value_size", static_cast<std::int64_t>(value_size))
                         .number("lease", request.lease())
                         .flag("prev_kv", request.prev_kv())
                         .flag("ignore_value", request.ignore_value())
                         .flag("ignore_lease", request.ignore_lease())
                         .take();
  return text + " ";
}

std::string trace_text_of(const RangeRequest& request) {
  Fields fields;
  fields.text("key", request.key())
      .text("range_end", request.range_end())
      .number("limit", request.limit())
      .number("revision", request.revision());
  if (request.sort_order() != 0) fields.add("sort_order", RangeRequest::SortOrder_Name(request.sort_order()));
  if (request.sort_target() != 0) fields.add("sort_target", RangeRequest::SortTarget_Name(request.sort_target()));
  return fields.flag("serializable", request.serializable())
      .flag("keys_only", request.keys_only())
      .flag("count_only", request.count_only())
      .take();
}

std::string trace_text_of(const DeleteRangeRequest& request) {
  return Fields().text("key", request.key()).text("range_end", request.range_end()).flag("prev_kv", request.prev_kv()).take();
}

std::string trace_text_of(const Compare& compare) {
  Fields fields;
  if (compare.result() != 0) fields.add("result", Compare::CompareResult_Name(compare.result()));
  if (compare.target() != 0) fields.add("target", Compare::CompareTarget_Name(compare.target()));
  fields.text("key", compare.key());
  switch (compare.target_union_case()) {
    case Compare::kVersion: fields.add("version", std::to_string(compare.version())); break;
    case Compare::kCreateRevision: fields.add("create_revision", std::to_string(compare.create_revision())); break;
    case Compare::kModRevision: fields.add("mod_revision", std::to_string(compare.mod_revision())); break;
    case Compare::kLease: fields.add("lease", std::to_string(compare.lease())); break;
    case Compare::kValue:
      return fields.add("value_size", std::to_string(compare.value().size())).text("range_end", compare.range_end()).take() + " ";
    case Compare::TARGET_UNION_NOT_SET: break;
  }
  return fields.text("range_end", compare.range_end()).take();
}

std::string trace_text_of(const TxnRequest& request, int depth);

std::string trace_text_of(const RequestOp& operation, int depth) {
  switch (operation.request_case()) {
    case RequestOp::kRequestPut:
      return "request_put:<" + trace_text_of(operation.request_put(), operation.request_put().value().size()) + ">";
    case RequestOp::kRequestTxn:
      return "request_txn:<" + (depth < kShownDepthMax ? trace_text_of(operation.request_txn(), depth + 1) : "…") + ">";
    case RequestOp::kRequestRange: return "request_range:{" + trace_text_of(operation.request_range()) + "}";
    case RequestOp::kRequestDeleteRange: return "request_delete_range:{" + trace_text_of(operation.request_delete_range()) + "}";
    case RequestOp::REQUEST_NOT_SET: break;
  }
  return {};
}

std::string trace_text_of(const TxnRequest& request, int depth) {
  std::string compare;
  for (const Compare& one : request.compare()) compare += (compare.empty() ? "" : " ") + trace_text_of(one);
  std::string success;
  for (const RequestOp& one : request.success()) success += (success.empty() ? "" : " ") + trace_text_of(one, depth);
  std::string failure;
  for (const RequestOp& one : request.failure()) failure += (failure.empty() ? "" : " ") + trace_text_of(one, depth);
  return "compare:<" + compare + "> success:<" + success + "> failure:<" + failure + ">";
}

// Formats a truncated put, whose prefix has the key and the length of the value.
std::string shown_begin_of_put(std::string_view bytes) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()), static_cast<int>(bytes.size()));
  PutRequest request;
  std::uint32_t size = 0;
  constexpr std::uint32_t kKeyTag = 1U << 3U | 2U;
  constexpr std::uint32_t kValueTag = 2U << 3U | 2U;
  if (in.ReadTag() != kKeyTag || !in.ReadVarint32(&size) || size > bytes.size() ||
      !in.ReadString(request.mutable_key(), static_cast<int>(size)))
    return "…";
  if (in.ReadTag() != kValueTag || !in.ReadVarint32(&size)) size = 0;
  return trace_text_of(request, size) + "…";
}

std::int64_t size_of(const google::protobuf::RepeatedPtrField<RequestOp>& operations) {
  std::size_t size = 0;
  for (const RequestOp& one : operations) size += one.ByteSizeLong();
  return static_cast<std::int64_t>(size);
}

void describe_txn(const TxnRequest& request, std::string_view answer, node::RequestSummary& summary) {
  etcdserverpb::TxnResponse response;
  const bool has_succeeded = node::parse(response, answer) && response.succeeded();
  const auto& operations = has_succeeded ? request.success() : request.failure();
  summary.count = operations.size();
  summary.size = size_of(operations);
  summary.text = trace_text_of(request, 0);
  summary.is_read_only = is_read_only(request);
}

}  // namespace

node::RequestSummary describe_request(std::string_view path, std::string_view bytes, std::size_t size, std::string_view answer) {
  constexpr std::string_view kService = "/etcdserverpb.KV/";
  node::RequestSummary summary;
  if (!path.starts_with(kService)) return summary;
  const std::string_view method = path.substr(kService.size());
  const bool is_whole = bytes.size() == size;
  if (method == "Compact") {
    summary.kind = "compaction";
    if (etcdserverpb::CompactionRequest request; node::parse(request, bytes)) {
      summary.text = Fields().number("revision", request.revision()).flag("physical", request.physical()).take();
    }
    return summary;
  }
  summary.count = 0;
  summary.answer_count = 0;
  summary.size = static_cast<std::int64_t>(size);
  if (method == "Put") {
    summary.kind = "put";
    summary.count = 1;
    PutRequest request;
    summary.text = is_whole && node::parse(request, bytes) ? trace_text_of(request, request.value().size()) : shown_begin_of_put(bytes);
  } else if (method == "Range") {
    summary.kind = "range";
    summary.is_read_only = true;
    RangeRequest request;
    summary.text = is_whole && node::parse(request, bytes) ? trace_text_of(request) : "…";
  } else if (method == "DeleteRange") {
    summary.kind = "delete_range";
    DeleteRangeRequest request;
    summary.text = is_whole && node::parse(request, bytes) ? trace_text_of(request) : "…";
    if (etcdserverpb::DeleteRangeResponse response; node::parse(response, answer)) summary.answer_count = response.deleted();
  } else if (method == "Txn") {
    summary.kind = "txn";
    TxnRequest request;
    if (is_whole && node::parse(request, bytes)) describe_txn(request, answer, summary);
    else summary.text = "…";
  }
  return summary;
}

}  // namespace etcd
