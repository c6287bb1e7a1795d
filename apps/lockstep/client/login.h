// apps/lockstep/client/login.h: logs the tool's clients in, and holds their auth token (behaviour reference §6.4).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/rpc/client.h"
#include "io/completion.h"

namespace lockstep {

struct User {
  std::string name;  // empty: do not log in
  std::string password;
};

// `--user NAME:PASSWORD`, or `--user NAME --password PASSWORD`, where the name may contain colons. parse_user() returns an empty
// user if neither is given, and nullopt if only one is.
inline constexpr std::string_view kIncompleteUser =
    "a user and a password are both required: use --user NAME:PASSWORD, or --user NAME --password PASSWORD";
std::optional<User> parse_user(std::string_view user, std::string_view password);

// The user and the token that all clients of one cluster share.
class Login {
 public:
  void use(User user) { user_ = std::move(user); }
  const User& user() const { return user_; }

  bool has_user() const { return !user_.name.empty(); }
  // True before the first login, and after the server has rejected the token.
  bool needs_token() const { return has_user() && !is_known_; }
  void forget_token() { is_known_ = false; }
  // The token is empty if authentication is disabled.
  void take_token(std::string token);

  // The options for a call, with the token.
  const rpc::CallOptions& options() const { return options_; }

  // Whether a call failed because its token is outdated, so that a retry with a new token may succeed.
  bool is_stale(const rpc::Status& status) const;

 private:
  User user_;
  rpc::CallOptions options_;
  bool is_known_ = false;
};

// Requests a token over an existing channel.
class LoginCall final : private rpc::ClientCall {
 public:
  // The login must outlive this object.
  explicit LoginCall(Login& login) : login_(login) {}
  bool is_open() const { return handle.is_open(); }
  // Completes when the login has a token or needs none. Fails with `invalid` for an unknown user or a wrong password. Requires: no request
  // is in progress. If the channel closes, the request ends without completing.
  void start(rpc::Channel& channel, base::Instant deadline, io::Completion& done);

 private:
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  Login& login_;
  io::Completion* done_ = nullptr;
};

}  // namespace lockstep
