// Tracing of calls, and misbehaving collectors.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/trace.pb.h"
#include "core/etcd/testing/test_server.h"
#include "core/node/tracing/span_exporter.h"

namespace etcd {

using namespace etcd::testing;

namespace {

constexpr std::string_view kParent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

class MockCollector final : public rpc::UnaryHandler, private rpc::CallCancelled {
 public:
  enum class Manner : std::uint8_t { takes, refuses, hangs, rejects };

  explicit MockCollector(io::sim::Node& node) : server_(node.world(), {}) {
    server_.add_unary("/opentelemetry.proto.collector.trace.v1.TraceService/Export", *this);
    REQUIRE(server_.listen({"collector", 4317}).has_value());
  }

  void handle(rpc::UnaryCall& call, std::string_view request) override {
    lockstep::records::TraceExport batch;
    REQUIRE(batch.ParseFromString(std::string(request)));
    ++requests;
    if (manner == Manner::hangs) return call.on_cancel(*this);
    if (manner == Manner::refuses) return call.fail({rpc::StatusCode::invalid_argument, "no traces here"});
    lockstep::records::TraceExportAnswer answer;
    if (manner == Manner::rejects) answer.mutable_partial_success()->set_rejected_spans(2);
    REQUIRE(batch.resource_spans_size() == 1);
    for (const auto& attribute : batch.resource_spans(0).resource().attributes()) who[attribute.key()] = attribute.value().string_value();
    for (const auto& scope : batch.resource_spans(0).scope_spans()) spans.insert(spans.end(), scope.spans().begin(), scope.spans().end());
    call.respond(answer.SerializeAsString());
  }

  const lockstep::records::Span* find(std::string_view name) const {
    const auto found =
        std::find_if(spans.begin(), spans.end(), [name](const lockstep::records::Span& span) { return span.name() == name; });
    return found == spans.end() ? nullptr : &*found;
  }

  Manner manner = Manner::takes;
  int requests = 0;
  std::map<std::string, std::string> who;
  std::vector<lockstep::records::Span> spans;

 private:
  void on_cancelled() override {}

  rpc::Server server_;
};

struct Traced {
  explicit Traced(std::uint32_t per_million) : node(server.sim.add_node("collector")) {
    server.config.tracing.is_enabled = true;
    server.config.tracing.collector = {"collector", 4317};
    server.config.tracing.instance_id = "m1";
    server.config.tracing.samples_per_million = per_million;
    server.start();
  }
  Answer<etcdserverpb::PutResponse> put(std::string_view parent) {
    etcdserverpb::PutRequest request;
    request.set_key("k");
    request.set_value("v");
    rpc::CallOptions options;
    if (!parent.empty()) options.metadata.emplace_back("traceparent", parent);
    return server.call<etcdserverpb::PutResponse>("/etcdserverpb.KV/Put", request, options);
  }
  // What a client sees, which no collector may change.
  std::string use() {
    std::string seen;
    for (int i = 0; i < 50; ++i) {
      const std::string key = "key " + std::to_string(i % 7);
      const auto written = server.put(key, std::to_string(i), true);
      seen += std::to_string(written.body.header().revision()) + written.body.prev_kv().value() + " ";
      seen += testing::text_of(server.get("key", "l").body) + "\n";
    }
    return seen;
  }

  TestServer server;
  io::sim::Node& node;
};

std::string attribute(const lockstep::records::Span& span, std::string_view key) {
  for (const auto& one : span.attributes()) {
    if (one.key() == key) return one.value().string_value();
  }
  return {};
}

}  // namespace

TEST_CASE("a traced call has a span, and an inner span with its keys and steps") {
  Traced traced(0);
  MockCollector collector(traced.node);
  REQUIRE(traced.put(kParent).ok());
  REQUIRE(traced.put("").ok());
  REQUIRE(traced.put("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00").ok());
  REQUIRE(traced.server.sim.run_until([&] { return collector.requests > 0; }, 30s));
  traced.server.sim.run_for(10s);
  REQUIRE_EQ(collector.spans.size(), 2);  // only the first call has spans
  CHECK(collector.who == std::map<std::string, std::string>{{"service.name", "etcd"}, {"service.instance.id", "m1"}});
  const lockstep::records::Span* const call = collector.find("etcdserverpb.KV/Put");
  const lockstep::records::Span* const put = collector.find("put");
  REQUIRE(call != nullptr);
  REQUIRE(put != nullptr);
  CHECK(call->kind() == lockstep::records::Span::KIND_SERVER);
  CHECK(call->trace_id() == std::string("\x4b\xf9\x2f\x35\x77\xb3\x4d\xa6\xa3\xce\x92\x9d\x0e\x0e\x47\x36", 16));
  CHECK(call->parent_span_id() == std::string("\x00\xf0\x67\xaa\x0b\xa9\x02\xb7", 8));
  CHECK(attribute(*call, "rpc.response.status_code") == "OK");
  CHECK(put->trace_id() == call->trace_id());
  CHECK(put->parent_span_id() == call->span_id());
  CHECK(attribute(*put, "key") == "k");
  CHECK(put->start_time_unix_nano() <= put->end_time_unix_nano());
  std::string way;
  for (const auto& event : put->events()) way += event.name() + ",";
  CHECK(way == "appended,write begun,synced,committed,applied,answered,");
}

TEST_CASE("calls without a parent are sampled at the configured rate") {
  Traced traced(300'000);
  MockCollector collector(traced.node);
  constexpr int kCount = 400;
  for (int i = 0; i < kCount; ++i) REQUIRE(traced.put("").ok());
  traced.server.sim.run_for(20s);
  const auto calls =
      std::count_if(collector.spans.begin(), collector.spans.end(), [](const auto& span) { return span.parent_span_id().empty(); });
  CHECK(calls > kCount / 5);
  CHECK(calls < kCount / 2);
}

TEST_CASE("whatever a collector does, clients see the same") {
  std::string seen;
  {
    TestServer plain;
    Traced traced(0);
    seen = traced.use();
  }
  {
    Traced without(1'000'000);  // no collector is listening
    CHECK(without.use() == seen);
    without.server.sim.run_for(60s);
    CHECK(without.server.has_logged("traces cannot be exported"));
  }
  for (const MockCollector::Manner manner :
       {MockCollector::Manner::takes, MockCollector::Manner::refuses, MockCollector::Manner::hangs, MockCollector::Manner::rejects}) {
    CAPTURE(static_cast<int>(manner));
    Traced traced(1'000'000);
    MockCollector collector(traced.node);
    collector.manner = manner;
    CHECK(traced.use() == seen);
    traced.server.sim.run_for(60s);
    CHECK(traced.use() != seen);  // it goes on: the keys are there by now
    CHECK(collector.requests > 0);
    CHECK(traced.server.has_logged("traces cannot be exported") ==
          (manner == MockCollector::Manner::refuses || manner == MockCollector::Manner::hangs));
    collector.manner = MockCollector::Manner::takes;
    traced.server.sim.run_for(60s);
    CHECK_FALSE(collector.spans.empty());
  }
}

TEST_CASE("a collector that is cut off, and one that crashes, change nothing either") {
  std::string seen;
  {
    Traced plain(0);
    for (int i = 0; i < 3; ++i) seen += plain.use();
  }
  Traced traced(1'000'000);
  std::string answers;
  {
    MockCollector collector(traced.node);
    answers = traced.use();
    REQUIRE(traced.server.sim.run_until([&] { return collector.requests > 0; }, 30s));
    traced.server.sim.partition({{&traced.server.member, &traced.server.client}, {&traced.node}});
    answers += traced.use();
    traced.server.sim.run_for(60s);
    CHECK(traced.server.has_logged("traces cannot be exported"));
    const std::size_t before = collector.spans.size();
    traced.server.sim.heal();
    traced.server.sim.run_for(60s);
    CHECK(collector.spans.size() > before);
    CHECK(traced.server.has_logged("traces are exported again"));
    traced.node.crash(io::sim::CrashKind::power_loss);
  }
  answers += traced.use();
  CHECK_MESSAGE(answers == seen, "they differ");
}

TEST_CASE("the queue of unsent spans is limited") {
  TestServer server;
  const node::TracingConfig config{true, {"nobody", 1}, "etcd", "", 1};
  node::SpanExporter exporter(server.client.world(), config);
  for (std::size_t i = 0; i < 3 * node::SpanExporter::kSpansMax; ++i) exporter.add("span", 1);
  CHECK_EQ(exporter.dropped(), 2 * node::SpanExporter::kSpansMax);
  exporter.add(std::string(node::SpanExporter::kSpanBytesMax + 1, 'x'), 1);
  CHECK_EQ(exporter.dropped(), 2 * node::SpanExporter::kSpansMax + 1);
}

}  // namespace etcd
