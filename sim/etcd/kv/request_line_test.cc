// Tests that gRPC and JSON requests get the same responses and errors, and that a broken line fails like an rpc::Channel.
#include "sim/etcd/kv/request_line.h"

#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/etcd/server/server.h"
#include "io/sim/simulation.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/run.h"

namespace sim::etcd {

using namespace std::chrono_literals;

namespace {

struct Broken final : rpc::ChannelListener {
  void on_connected() override { ++connected; }
  void on_disconnected(const base::Error&) override { ++disconnected; }
  int connected = 0;
  int disconnected = 0;
};

struct LineAnswer final : rpc::ClientCall {
  void on_message(std::string_view bytes) override { message = bytes; }
  void on_status(const rpc::Status& with) override { status = with; }
  std::string message;
  std::optional<rpc::Status> status;
};

// A member, and two lines to it.
struct Lines final : node::ServerListener {
  Lines() {
    ::etcd::ServerConfig config;
    config.listen_client = {place};
    server = std::make_unique<::etcd::Server>(member.world(), std::move(config), *this);
    server->start();
    REQUIRE(simulation.run_until([&] { return is_ready; }, 30s));
    grpc = make_grpc_line(client.world(), place, broken);
    json = make_json_line(client.world(), place, broken);
  }
  ~Lines() {
    if (server != nullptr) crash();
  }
  void crash() {
    member.crash(io::sim::CrashKind::process_kill);
    server.reset();
  }
  void on_ready() override { is_ready = true; }
  void on_failed(const base::Error& error) override { FAIL(error.detail); }

  // The result of the request: its response, or its error.
  template <typename Message>
  std::string send_and_wait(RequestLine& line, std::string_view path, const Message& message, base::Duration patience = 10s) {
    WireRequest request;
    request.path = path;
    request.bytes = message.SerializeAsString();
    LineAnswer call;
    line.ask(request, client.world().clock.now() + patience, call);
    REQUIRE(simulation.run_until([&] { return call.status.has_value(); }, 30s));
    return call.status->code == rpc::StatusCode::ok ? call.message : "!" + rpc::to_text(*call.status);
  }

  const io::Address place{"m1", 2379};
  io::sim::Simulation simulation{1};
  io::sim::Node& member = simulation.add_node("m1");
  io::sim::Node& client = simulation.add_node("client");
  bool is_ready = false;
  std::unique_ptr<::etcd::Server> server;
  Broken broken;
  std::unique_ptr<RequestLine> grpc;
  std::unique_ptr<RequestLine> json;
};

}  // namespace

TEST_CASE("gRPC and JSON requests get the same responses") {
  Lines lines;
  etcdserverpb::PutRequest put;
  put.set_key(std::string("k\0\xFF", 3));
  put.set_value(std::string(300, '\x80'));
  etcdserverpb::PutResponse answer;
  REQUIRE(answer.ParseFromString(lines.send_and_wait(*lines.json, "/etcdserverpb.KV/Put", put)));
  CHECK_EQ(answer.header().revision(), 2);

  const auto check_same = [&](std::string_view path, const auto& message) {
    const std::string by_grpc = lines.send_and_wait(*lines.grpc, path, message);
    CHECK_FALSE(by_grpc.empty());
    CHECK_EQ(by_grpc, lines.send_and_wait(*lines.json, path, message));
  };
  etcdserverpb::RangeRequest range;
  check_same("/etcdserverpb.KV/Range", range);  // without a key
  range.set_key(put.key());
  check_same("/etcdserverpb.KV/Range", range);
  range.set_revision(100);
  check_same("/etcdserverpb.KV/Range", range);
  range.set_revision(0);
  etcdserverpb::TxnRequest txn;
  txn.add_compare()->set_key("k");
  *txn.add_success()->mutable_request_range() = range;
  *txn.add_failure()->mutable_request_range() = range;
  check_same("/etcdserverpb.KV/Txn", txn);
  check_same("/etcdserverpb.Maintenance/HashKV", etcdserverpb::HashKVRequest());
  CHECK_EQ(lines.broken.connected, 2);
}

TEST_CASE("a JSON line fails like a channel") {
  Lines lines;
  CHECK_EQ(lines.send_and_wait(*lines.json, "/etcdserverpb.KV/Put", etcdserverpb::PutRequest(), 0s).substr(0, 18), "!DEADLINE_EXCEEDED");
  CHECK(lines.json->is_closed());
  lines.json = make_json_line(lines.client.world(), lines.place, lines.broken);
  lines.crash();
  lines.simulation.run_for(1s);
  CHECK_EQ(lines.broken.disconnected, 2);
  CHECK(lines.json->is_closed());
  CHECK_EQ(lines.send_and_wait(*lines.json, "/etcdserverpb.KV/Put", etcdserverpb::PutRequest()).substr(0, 12), "!UNAVAILABLE");
}

TEST_CASE("a line like Go's cancels some calls and stays usable, but cancels none in the recovery phase") {
  Lines lines;
  etcdserverpb::PutRequest put;
  put.set_key("k");
  WireRequest request;
  request.path = "/etcdserverpb.KV/Put";
  request.bytes = put.SerializeAsString();
  for (const base::Duration cancels_until : {base::Duration::max(), base::Duration()}) {
    LineAnswer call;
    const auto line = make_grpc_line(lines.client.world(), lines.place, lines.broken, {Library::go, cancels_until});
    int cancelled = 0;
    for (int i = 0; i < 200; ++i) {
      call.status.reset();
      line->ask(request, lines.client.world().clock.now() + 10s, call);
      REQUIRE(lines.simulation.run_until([&] { return call.status.has_value(); }, 30s));
      if (call.status->message == kCancelledByCaller) ++cancelled;
      else CHECK_EQ(call.status->code, rpc::StatusCode::ok);
    }
    CHECK_EQ(cancelled > 0, cancels_until > base::Duration());
  }
  CHECK_EQ(lines.broken.disconnected, 0);
}

TEST_CASE("JSON clients are served and checked through crashes and broken connections") {
  Plan plan = make_cluster()->draw_plan(3);
  plan.sizes["first_json_client"] = 0;
  const base::Result<Outcome> outcome = sim::run(*make_cluster(), plan);
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  CHECK_GE(outcome->counts.at("acknowledged"), 100);
  CHECK_GE(outcome->counts.at("watch_events"), 100);
}

}  // namespace sim::etcd
