// core/etcd/request/callers.h: authenticates the client of a call, and looks up its permissions (behaviour reference §6.3).
//
// A client is identified by the token from its login, or by the name in its certificate. A client with neither is anonymous, which is
// sufficient while authentication is off.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/etcd/config.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/simple_tokens.h"
#include "core/etcd/state/access.h"
#include "core/etcd/state/state_machine.h"
#include "core/node/request/authenticator.h"
#include "core/rpc/server.h"
#include "io/world.h"

namespace etcd::inline lockstep_internal {

class Callers final : public node::Authenticator, private LoginListener {
 public:
  // All references must outlive it. Registers itself as the state machine's login listener.
  Callers(const io::World& world, const ServerConfig& config, StateMachine& machine);
  Callers(const Callers&) = delete;
  Callers& operator=(const Callers&) = delete;
  ~Callers() override { machine_.set_login_listener(nullptr); }

  // The token is newer than what this member has applied: only after a read index can the member judge it. A simple token names the log
  // index of its login, and a JWT the revision of users and roles.
  bool is_ahead(const rpc::CallContext& call) override;

  // Authenticates the caller. Fails if its token is not valid.
  std::expected<node::Credential, ErrorId> identify(const rpc::CallContext& call);
  // The caller's permissions under the current users and roles. Do not keep the result beyond this turn.
  Access access_of(const node::Credential& credential) const { return {machine_.users(), machine_.leases(), Author{credential, false}}; }
  std::expected<Access, ErrorId> access_of(const rpc::CallContext& call);
  // Returns the permissions of a call that does not wait for a read index. Fails with `login_not_applied` while its token is ahead of this
  // member's state.
  std::expected<Access, ErrorId> access_without_waiting(const rpc::CallContext& call);
  std::optional<node::ErrorId> refused_as_admin(const rpc::CallContext& call) override;
  std::optional<node::ErrorId> refused_as_any_user(const rpc::CallContext& call) override;
  std::expected<node::Credential, node::ErrorId> author_of(const rpc::CallContext& call, std::string_view command) override;
  // The JSON gateway cannot honour a certificate that names a user.
  std::optional<rpc::HttpResponse> refused_over_tls(const rpc::HttpCall& call) override;

 private:
  void on_login(const std::string& user, const std::string& token) override { tokens_.add(user, token); }
  void on_tokens_void(const std::string& user) override { tokens_.forget_user(user); }
  void on_all_tokens_void() override;

  std::optional<node::Credential> find(std::string_view token);
  std::optional<node::Credential> find_signed(std::string_view token);
  std::optional<node::Credential> read_signed(std::string_view token, base::WallTime now);

  const io::World& world_;
  const AuthConfig& config_;
  const bool has_json_gateway_;
  const std::uint64_t signed_max_;
  StateMachine& machine_;
  SimpleTokens tokens_;
  std::map<std::string, TokenClaims, std::less<>> signed_;  // cache of the provider's verified tokens
};

}  // namespace etcd
