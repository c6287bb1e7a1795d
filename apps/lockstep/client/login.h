// apps/lockstep/client/login.h: the user as whom the clients of a benchmark or a drive ask, and the token that proves it (behaviour reference §6.4).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/rpc/client.h"
#include "io/completion.h"

namespace lockstep {

struct User {
  std::string name;  // empty: nobody
  std::string password;
};

// `--user NAME:PASSWORD`, or `--user NAME --password PASSWORD`, where a name may have colons. Empty: not given. Nothing: a part is missing.
inline constexpr std::string_view kUserIsNotWhole =
    "a user and a password go together: --user NAME:PASSWORD, or --user NAME --password PASSWORD";
std::optional<User> parse_user(std::string_view user, std::string_view password);

// What all clients of one cluster have in common.
class Login {
 public:
  void use(User user) { user_ = std::move(user); }
  const User& user() const { return user_; }

  bool has_user() const { return !user_.name.empty(); }
  // Nobody has asked for a token yet, or the one that there was is good no more.
  bool needs_token() const { return has_user() && !is_known_; }
  void forget_token() { is_known_ = false; }
  // Empty: authentication is off.
  void take_token(std::string token);

  // How to make a call.
  const rpc::CallOptions& options() const { return options_; }

  // Whether a call ended so because its token was too old, and may go well with another one.
  bool is_stale(const rpc::Status& status) const;

 private:
  User user_;
  rpc::CallOptions options_;
  bool is_known_ = false;
};

// Asks for a token, over whatever channel there is.
class LoginCall final : private rpc::ClientCall {
 public:
  // It outlives this.
  explicit LoginCall(Login& login) : login_(login) {}
  bool is_open() const { return handle.is_open(); }
  // Completes when the login has its token, or nobody needs one. invalid: the server knows no such user, or another password. Requires: it is
  // not open. With the channel it ends without a word.
  void start(rpc::Channel& channel, base::Instant deadline, io::Completion& done);

 private:
  void on_message(std::string_view message) override;
  void on_status(const rpc::Status& status) override;

  Login& login_;
  io::Completion* done_ = nullptr;
};

}  // namespace lockstep
