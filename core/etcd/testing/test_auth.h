// core/etcd/testing/test_auth.h: test helpers that call a simulated member as authenticated users.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/testing/test_server.h"

namespace etcd::testing {

// The text of the answer: "OK", or the error's.
template <typename Response>
std::string said(const Answer<Response>& answer) {
  return answer.ok() ? "OK" : answer.status.message;
}

// A member with helpers for users. Each user's password is its name.
class TestAuth {
 public:
  TestAuth() { server.config.auth.bcrypt_cost = 4; }

  // `token` may be empty.
  template <typename Response, typename Request>
  Answer<Response> call(const std::string& token, std::string_view path, const Request& request) {
    rpc::CallOptions options;
    if (!token.empty()) options.metadata.emplace_back("token", token);
    return server.call<Response>(path, request, options);
  }
  template <typename Request>
  std::string change(const std::string& token, const std::string& method, const Request& request) {
    return said(call<etcdserverpb::AuthEnableResponse>(token, "/etcdserverpb.Auth/" + method, request));  // each response has only a header
  }
  std::string add_user(const std::string& token, const std::string& name) {
    etcdserverpb::AuthUserAddRequest request;
    request.set_name(name);
    request.set_password(name);
    return change(token, "UserAdd", request);
  }
  std::string grant_role(const std::string& token, const std::string& user, const std::string& role) {
    etcdserverpb::AuthUserGrantRoleRequest request;
    request.set_user(user);
    request.set_role(role);
    return change(token, "UserGrantRole", request);
  }
  std::string add_role(const std::string& token, const std::string& name) {
    etcdserverpb::AuthRoleAddRequest request;
    request.set_name(name);
    return change(token, "RoleAdd", request);
  }
  std::string permit(const std::string& token, const std::string& role, authpb::Permission::Type type, const std::string& key,
                     const std::string& end = {}) {
    etcdserverpb::AuthRoleGrantPermissionRequest request;
    request.set_name(role);
    request.mutable_perm()->set_permtype(type);
    request.mutable_perm()->set_key(key);
    request.mutable_perm()->set_range_end(end);
    return change(token, "RoleGrantPermission", request);
  }
  Answer<etcdserverpb::AuthenticateResponse> authenticate(const std::string& name, const std::string& password) {
    etcdserverpb::AuthenticateRequest request;
    request.set_name(name);
    request.set_password(password);
    return server.call<etcdserverpb::AuthenticateResponse>("/etcdserverpb.Auth/Authenticate", request);
  }
  std::string log_in(const std::string& name) {
    const auto answer = authenticate(name, name);
    REQUIRE_MESSAGE(answer.ok(), answer.status.message);
    return answer.body.token();
  }
  // Adds `root` with its role, enables authentication, and returns root's token.
  std::string enable() {
    REQUIRE_EQ(add_user({}, "root"), "OK");
    REQUIRE_EQ(grant_role({}, "root", "root"), "OK");
    REQUIRE_EQ(change({}, "AuthEnable", etcdserverpb::AuthEnableRequest()), "OK");
    return log_in("root");
  }
  // Adds a user, and a role of the same name with this permission.
  void add_user_who_may(authpb::Permission::Type type, const std::string& name, const std::string& key, const std::string& end = {}) {
    REQUIRE_EQ(add_user({}, name), "OK");
    REQUIRE_EQ(add_role({}, name), "OK");
    REQUIRE_EQ(grant_role({}, name, name), "OK");
    REQUIRE_EQ(permit({}, name, type, key, end), "OK");
  }

  std::string put(const std::string& token, const std::string& key, bool prev_kv = false, std::int64_t lease = 0) {
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value("v");
    request.set_prev_kv(prev_kv);
    request.set_lease(lease);
    return said(call<etcdserverpb::PutResponse>(token, "/etcdserverpb.KV/Put", request));
  }
  std::string get(const std::string& token, const std::string& key, const std::string& end = {}) {
    etcdserverpb::RangeRequest request;
    request.set_key(key);
    request.set_range_end(end);
    return said(call<etcdserverpb::RangeResponse>(token, "/etcdserverpb.KV/Range", request));
  }

  TestServer server;
};

}  // namespace etcd::testing
