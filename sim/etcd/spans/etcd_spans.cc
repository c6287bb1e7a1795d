#include "sim/etcd/spans/etcd_spans.h"

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "sim/etcd/kv/operation.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

TracedRequest send_traced(KvOracle& answers, const KvOperation& operation, OperationName name) {
  const Request request = answers.send(name.client, name.number, operation);
  const OperationKind what = operation.kind;
  const bool has_key = what == OperationKind::put || what == OperationKind::get || what == OperationKind::erase;
  const auto on_end = [&answers, request](const rpc::Status& status, std::string_view response) {
    if (status.code == rpc::StatusCode::ok) answers.on_answer(request, response);
    else answers.on_error(request, status);
  };
  return {std::string(request.wire.path), request.wire.bytes, has_key ? operation.key : "", on_end};
}

}  // namespace

std::vector<TracedOperation> traced_operations() {
  return {
      {"etcdserverpb.KV/Put", "put", true},
      {"etcdserverpb.KV/Range", "range", false},
      {"etcdserverpb.KV/DeleteRange", "delete_range", true},
      {"etcdserverpb.KV/Txn", "txn", false},
      {"etcdserverpb.KV/Compact", "compact", false},
      {"etcdserverpb.Lease/LeaseGrant", "lease_grant", true},
      {"etcdserverpb.Lease/LeaseRevoke", "lease_revoke", true},
  };
}

TracedApplication traced_etcd(KvOracle& answers) {
  const auto parse = [&answers](std::string_view call) -> base::Result<SendTraced> {
    base::Result<KvOperation> parsed = parse_operation(call);
    if (!parsed) return base::fail(parsed.error());
    if (parsed->kind == OperationKind::stream)
      return base::fail(base::Code::invalid, "`" + std::string(call) + "`: streams are not traced");
    return SendTraced([&answers, operation = std::move(*parsed)](OperationName name) { return send_traced(answers, operation, name); });
  };
  return {traced_operations(), parse};
}

void draw_etcd_spans(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::array<std::string_view, 5> kCalls = {"put k1 20", "put k2 3000", "get k1", "delete k2", "txn [ ] [ put k3 9 ] [ ]"};
  draw_spans(decisions, kCalls, "get k1", plan);
}

}  // namespace sim::etcd
