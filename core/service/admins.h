// core/service/admins.h: decides which of a service's clients may change its cluster and take backups.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/node/request/authenticator.h"

namespace service {

class Admins final : public node::Authenticator {
 public:
  // `names` are common names of client certificates. Without any, every client that can connect is an administrator.
  explicit Admins(std::vector<std::string> names) : names_(std::move(names)) {}

  tl::expected<node::Credential, node::ErrorId> author_of(const rpc::CallContext& call, std::string_view /*command*/) override {
    return node::Credential{std::string(call.verified_identity()), 0};
  }
  std::optional<node::ErrorId> refused_as_admin(const rpc::CallContext& call) override {
    const std::string_view name = call.verified_identity();
    if (names_.empty() || (!name.empty() && std::find(names_.begin(), names_.end(), name) != names_.end())) return std::nullopt;
    return node::ErrorId::permission_denied;
  }
  std::optional<node::ErrorId> refused_as_any_user(const rpc::CallContext& /*call*/) override { return std::nullopt; }

 private:
  const std::vector<std::string> names_;
};

}  // namespace service
