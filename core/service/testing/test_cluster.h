// core/service/testing/test_cluster.h: members of any service in the simulated world, and a client that calls them.
#pragma once

#include <doctest/doctest.h>
#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/node/server/server.h"
#include "core/rpc/client.h"
#include "core/service/protocol.h"
#include "core/service/schema.h"
#include "core/service/server/application.h"
#include "io/sim/simulation.h"
#include "lockstep/sessions.pb.h"

namespace service::testing {

using namespace std::chrono_literals;

// One member, over all its starts.
class TestMember final : private node::ServerListener, private io::Completion {
 public:
  TestMember(io::sim::Node& its_node, lockstep::ServiceFactory factory) : machine(its_node), make_service(std::move(factory)) {
    machine.observation().keeps_log = true;
  }
  ~TestMember() { crash(); }

  void start() {
    if (!machine.is_up()) machine.restart();
    is_ready = is_stopped = false;
    failure.reset();
    std::unique_ptr<lockstep::Service> service = make_service();
    if (!has_other_messages) REQUIRE(validate(*service).has_value());
    Options own = options;
    own.make_service = make_service;
    if (is_client_admin && !lockstep::detail::definition_of(*service).authenticator) {
      own.is_admin_peer = [](std::string_view peer) { return peer.starts_with("client:"); };
    }
    node::ServerListener& listener = *this;
    server = std::make_unique<node::Server>(machine.world(), make_application(machine.world(), std::move(service), own), listener);
    server->start();
  }
  void crash(io::sim::CrashKind kind = io::sim::CrashKind::process_kill) {
    if (server != nullptr) static_cast<void>(machine.crash(kind));
    server.reset();
    is_ready = false;
  }
  // `is_stopped` becomes true later.
  void stop() { server->stop(*this); }
  // Its next process supports no higher level, and serves at this one. Below the floor that gives data of an earlier release.
  void run_at(node::Level level) {
    options.config.understood_level = level;
    options.config.lowest_served_level = std::min(level, node::floor_level());
  }
  bool has_logged(std::string_view text) const {
    const auto& log = machine.observation().log;
    return std::any_of(log.begin(), log.end(), [text](const io::sim::LogLine& line) { return line.text.find(text) != std::string::npos; });
  }

  io::sim::Node& machine;
  lockstep::ServiceFactory make_service;  // these two count from the next start
  Options options;
  bool has_other_messages = false;  // than its service declares, as a build with another .proto file has
  bool is_client_admin = true;      // TestCluster::client is on the administration socket, unless the service has an authenticator
  std::unique_ptr<node::Server> server;
  bool is_ready = false;
  bool is_stopped = false;
  std::optional<base::Error> failure;

 private:
  void on_ready() override { is_ready = true; }
  void on_failed(const base::Error& error) override { failure = error; }
  void complete(base::Status /*status*/) override { is_stopped = true; }
};

// A call on a connection of its own. Destroying it cancels the call.
struct TestCall final : rpc::ClientCall {
  TestCall(const io::World& world, const io::Address& address) : channel(world, address, {}, nullptr) {}
  ~TestCall() { channel.cancel(*this); }
  void on_message(std::string_view bytes) override { message = bytes; }
  void on_status(const rpc::Status& end) override { status = end; }

  rpc::Channel channel;
  std::string message;
  std::optional<rpc::Status> status;
};

inline rpc::CallOptions in_session(const std::string& session, std::uint64_t sequence) {
  return {std::nullopt, {{std::string(kSessionHeader), session}, {std::string(kSequenceHeader), std::to_string(sequence)}}};
}

class TestCluster {
 public:
  // The members are m1, m2 and so on. They are not started yet.
  TestCluster(std::size_t size, const lockstep::ServiceFactory& make_service, std::uint64_t seed = 1)
      : sim(seed), client(sim.add_node("client")) {
    std::vector<node::InitialMember> all;
    for (std::size_t i = 1; i <= size; ++i) all.push_back({"m" + std::to_string(i), {"http://m" + std::to_string(i) + ":2380"}});
    for (const node::InitialMember& one : all) {
      node::Config& config = members.emplace_back(std::make_unique<TestMember>(sim.add_node(one.name), make_service))->options.config;
      config.name = one.name;
      config.listen_client = {{one.name, 2379}};
      config.listen_peer = {{one.name, 2380}};
      config.advertise_client_urls = {"http://" + one.name + ":2379"};
      config.initial_advertise_peer_urls = one.peer_urls;
      config.initial_cluster = all;
    }
  }

  TestMember& operator[](std::size_t member) { return *members[member]; }
  io::Address address(std::size_t member) const { return members[member]->options.config.listen_client[0]; }
  void wait_until(const std::function<bool()>& condition, base::Duration limit = 30s) { REQUIRE(sim.run_until(condition, limit)); }

  // Starts the members that are not running, and waits until they serve.
  void start() {
    for (const std::unique_ptr<TestMember>& member : members) {
      if (member->server == nullptr) member->start();
    }
    wait_until([&] { return std::all_of(members.begin(), members.end(), [](const auto& member) { return member->is_ready; }); });
  }

  std::unique_ptr<TestCall> begin_call(std::size_t member, std::string_view path, std::string_view request,
                                       const rpc::CallOptions& options = {}) {
    auto call = std::make_unique<TestCall>(client.world(), address(member));
    call->channel.unary(path, request, options, *call);
    return call;
  }
  template <typename Response>
  lockstep::Result<Response> finish(const TestCall& call) {
    wait_until([&] { return call.status.has_value(); });
    if (call.status->code != rpc::StatusCode::ok)
      return lockstep::Error{static_cast<lockstep::Code>(call.status->code), call.status->message};
    Response response;
    REQUIRE(response.ParseFromString(call.message));
    return response;
  }
  template <typename Response>
  lockstep::Result<Response> call(std::size_t member, std::string_view path, const google::protobuf::Message& request,
                                  const rpc::CallOptions& options = {}) {
    return finish<Response>(*begin_call(member, path, request.SerializeAsString(), options));
  }

  std::string open_session(std::size_t member) {
    const auto opened = call<lockstep::OpenSessionResponse>(member, kOpenSessionPath, lockstep::OpenSessionRequest());
    REQUIRE(static_cast<bool>(opened));
    return opened->id();
  }
  etcdserverpb::StatusResponse status(std::size_t member) {
    const auto response = call<etcdserverpb::StatusResponse>(member, "/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest());
    REQUIRE(static_cast<bool>(response));
    return *response;
  }
  // Waits for a leader among the running members.
  std::size_t leader() {
    std::size_t found = 0;
    const auto leads = [&](const auto& member) {
      return member->is_ready && member->server->metrics().find("\netcd_server_is_leader 1") != std::string::npos;
    };
    for (int i = 0; i < 300; ++i, sim.run_for(100ms)) {
      found = static_cast<std::size_t>(std::find_if(members.begin(), members.end(), leads) - members.begin());
      if (found < members.size()) break;
    }
    REQUIRE(found < members.size());
    return found;
  }

  io::sim::Simulation sim;
  io::sim::Node& client;
  std::vector<std::unique_ptr<TestMember>> members;
};

}  // namespace service::testing
