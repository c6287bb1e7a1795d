// core/etcd/testing/test_requests.h: calls any method of a simulated member with serialized messages, by gRPC or by HTTP.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/etcd/gateway/gateway_routes.h"
#include "core/etcd/testing/test_cluster.h"
#include "io/sim/test_programs.h"

namespace etcd::testing {

struct RawResponse final : rpc::ClientCall {
  void on_message(std::string_view bytes) override { messages.emplace_back(bytes); }
  void on_status(const rpc::Status& with) override { status = with; }

  std::vector<std::string> messages;
  std::optional<rpc::Status> status;  // nullopt: the call was still open at the timeout
};

// Calls the member at `address` with this token, if it is not empty.
struct RawClient {
  // Every gRPC method: those of the gateway, and the one that it lacks.
  static std::vector<node::GatewayRoute> all_routes() {
    std::vector<node::GatewayRoute> routes(gateway_routes().begin(), gateway_routes().end());
    routes.push_back({"", "etcdserverpb.KV.RangeStream"});
    return routes;
  }

  void call(std::string_view path, std::string_view request, RawResponse& response) const {
    rpc::Channel channel(cluster.client.world(), address, rpc::ChannelOptions(), nullptr);
    rpc::CallOptions options;
    if (!token.empty()) options.metadata.emplace_back("token", token);
    channel.open_stream(path, options, response);
    channel.send(response, request);
    channel.half_close(response);
    cluster.sim.run_until([&] { return response.status.has_value(); }, timeout);
  }

  // All that has arrived by the end of the response or the timeout, from the status code on.
  std::string http(std::string_view method, std::string_view path, std::string_view body = {}) const {
    io::sim::testing::TestPeer peer;
    peer.stream = cluster.client.world().network.connect(address, peer);
    peer.send(std::string(method) + " " + std::string(path) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" +
              (token.empty() ? "" : "Authorization: " + token + "\r\n") + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
              std::string(body));
    cluster.sim.run_until([&] { return peer.finished || peer.closed; }, timeout);
    return peer.received.substr(std::min(peer.received.size(), std::string_view("HTTP/1.1 ").size()));
  }

  // Requires that the call succeeds.
  template <typename Response>
  Response get(std::string_view path, const google::protobuf::Message& request) const {
    RawResponse raw;
    call(path, request.SerializeAsString(), raw);
    CAPTURE(path);
    REQUIRE(raw.status.has_value());
    REQUIRE_EQ(raw.status->message, "");
    Response response;
    REQUIRE(response.ParseFromString(raw.messages.at(0)));
    return response;
  }

  // Enables authentication, for root alone.
  void enable_auth() {
    etcdserverpb::AuthUserAddRequest add;
    add.set_name("root");
    get<etcdserverpb::AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", add);
    etcdserverpb::AuthUserGrantRoleRequest grant;
    grant.set_user("root");
    grant.set_role("root");
    get<etcdserverpb::AuthUserGrantRoleResponse>("/etcdserverpb.Auth/UserGrantRole", grant);
    get<etcdserverpb::AuthEnableResponse>("/etcdserverpb.Auth/AuthEnable", etcdserverpb::AuthEnableRequest());
    log_in("root");
  }

  // Logs in with the empty password. The token is empty while authentication is off.
  void log_in(const std::string& user) {
    etcdserverpb::AuthenticateRequest request;
    request.set_name(user);
    token.clear();
    RawResponse raw;
    call("/etcdserverpb.Auth/Authenticate", request.SerializeAsString(), raw);
    etcdserverpb::AuthenticateResponse response;
    if (!raw.messages.empty() && response.ParseFromString(raw.messages[0])) token = response.token();
  }

  TestCluster& cluster;
  io::Address address;
  std::string token = {};
  base::Duration timeout = 10s;
};

}  // namespace etcd::testing
