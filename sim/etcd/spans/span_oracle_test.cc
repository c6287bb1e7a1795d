#include "sim/node/spans/span_oracle.h"

#include <doctest/doctest.h>

#include <functional>
#include <string>

#include "core/node/tracing/trace_parent.h"
#include "sim/etcd/scenario/single.h"
#include "sim/etcd/spans/etcd_spans.h"
#include "sim/run.h"

namespace sim::etcd {

namespace {

using TracedSpan = lockstep::records::Span;
using SpanChange = std::function<void(TracedSpan& server, TracedSpan& put)>;

template <typename Owner>
void add_text(Owner& owner, const char* key, const std::string& value) {
  auto& attribute = *owner.add_attributes();
  attribute.set_key(key);
  attribute.mutable_value()->set_string_value(value);
}

// One put that got a response.
struct SpanJudge {
  explicit SpanJudge(Parent parent = Parent::recorded) : call(oracle.add({parent, 0, "/etcdserverpb.KV/Put", "k1"})) {
    oracle.on_done(call);
  }

  std::string verdict_after(const SpanChange& change = [](TracedSpan&, TracedSpan&) {}, bool is_settled = false) {
    lockstep::records::TraceExport request;
    auto& batch = *request.add_resource_spans();
    add_text(*batch.mutable_resource(), "service.name", "etcd");
    add_text(*batch.mutable_resource(), "service.instance.id", "m1");
    auto& scope = *batch.add_scope_spans();
    TracedSpan& server = *scope.add_spans();
    const node::TraceParent parent = node::parse_trace_parent(oracle.trace_parent(call)).value();
    server.set_trace_id(parent.trace_id);
    server.set_start_time_unix_nano(10);
    server.set_end_time_unix_nano(20);
    TracedSpan& put = *scope.add_spans() = server;
    server.set_name("etcdserverpb.KV/Put");
    server.set_kind(TracedSpan::KIND_SERVER);
    server.set_span_id("server..");
    server.set_parent_span_id(parent.span_id);
    server.set_trace_state(std::string(SpanOracle::kTraceState));
    add_text(server, "rpc.method", server.name());
    add_text(server, "rpc.system.name", "grpc");
    add_text(server, "rpc.response.status_code", std::string(rpc::to_text(rpc::StatusCode::ok)));
    put.set_name("put");
    put.set_kind(TracedSpan::KIND_INTERNAL);
    put.set_span_id("put.....");
    put.set_parent_span_id(server.span_id());
    add_text(put, "key", "k1");
    for (const char* const step : {"applied", "answered"}) {
      put.add_events()->set_name(step);
      put.mutable_events()->rbegin()->set_time_unix_nano(20);
    }
    change(server, put);
    oracle.on_export(request.SerializeAsString(), is_settled);
    return findings.verdict().message;
  }

  Findings findings;
  SpanOracle oracle{traced_operations(), findings};
  std::uint64_t call;
};

}  // namespace

TEST_CASE("correct spans pass, and may repeat until the collector has certainly accepted them") {
  SpanJudge judge;
  const SpanChange nothing = [](TracedSpan&, TracedSpan&) {};
  CHECK_FALSE(judge.oracle.has_span(judge.call));
  CHECK_EQ(judge.verdict_after(), "");
  CHECK(judge.oracle.has_span(judge.call));
  CHECK_EQ(judge.verdict_after(nothing, true), "");
  CHECK_NE(judge.verdict_after().find("has already accepted it"), std::string::npos);
}

TEST_CASE("impossible spans are reported") {
  const std::pair<SpanChange, std::string_view> cases[] = {
      {[](TracedSpan& server, TracedSpan&) { server.set_end_time_unix_nano(9); }, "ends before it begins"},
      {[](TracedSpan& server, TracedSpan&) { server.clear_parent_span_id(); }, "differs from what the client sent"},
      {[](TracedSpan& server, TracedSpan&) { server.mutable_status()->set_code(TracedSpan::Status::CODE_ERROR); }, "status does not match"},
      {[](TracedSpan&, TracedSpan& put) { put.clear_parent_span_id(); }, "child span lies outside it"},
      {[](TracedSpan&, TracedSpan& put) { put.mutable_events(0)->set_time_unix_nano(9); }, "is out of order"},
      {[](TracedSpan&, TracedSpan& put) { put.mutable_events(0)->set_name("synced"); }, "lacks the step `applied`"},
      {[](TracedSpan&, TracedSpan& put) { put.clear_attributes(); }, "instead of `k1`"},
  };
  for (const auto& one : cases) {
    const std::string said = SpanJudge().verdict_after(one.first);
    CHECK_MESSAGE(said.find(one.second) != std::string::npos, said);
  }
  CHECK_NE(SpanJudge(Parent::unrecorded).verdict_after().find("should not be traced"), std::string::npos);
}

TEST_CASE("a member exports the spans of recorded traces, and no others") {
  Plan plan;
  plan.scenario = "single";
  plan.faults_until = std::chrono::seconds(1);
  plan.duration = std::chrono::seconds(60);
  std::vector<std::string> lines(7, "traced malformed get k1");
  lines.insert(lines.end(), {"collect 0", "traced unrecorded put k1 9", "traced recorded put k1 9", "traced recorded get k1"});
  for (const std::string& line : lines) {
    plan.operations.push_back({0, static_cast<std::uint32_t>(plan.operations.size()), plan.faults_until, line});
  }
  const base::Result<Outcome> outcome = sim::run(*make_single(), plan);
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  CHECK_EQ(outcome->counts.at("spans"), 2);
}

}  // namespace sim::etcd
