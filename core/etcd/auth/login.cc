#include "core/etcd/auth/login.h"

#include <memory>
#include <utility>

#include "core/api/auth_record.pb.h"
#include "core/base/mark.h"
#include "core/etcd/answer.h"
#include "core/etcd/auth/passwords.h"
#include "core/etcd/auth/recorded_refusal.h"
#include "core/etcd/command.h"
#include "io/random.h"

namespace etcd::inline lockstep_internal {

// The login waits for this task even if the call has ended.
class Login::Check final : public CallWorkerTask {
 public:
  Check(rpc::UnaryCall& call, Login& login, node::Credential who, std::string hash)
      : CallWorkerTask(call),
        login_(login),
        tokens_(login.context_.config.auth.tokens),
        now_(login.context_.world.clock.wall_now()),
        password_(login.password_),
        hash_(std::move(hash)),
        credential(std::move(who)) {}

  void run() override {
    if (!is_password(password_.text(), hash_)) refused = ErrorId::auth_failed;
    else if (tokens_ != nullptr) refused = tokens_->issue(credential, now_, token);
  }

 private:
  void finished(rpc::UnaryCall* call) override {
    if (call == nullptr) return login_.finish();
    io::ReplayHook& replay_hook = login_.context_.world.random.replay_hook();
    refused = recorded_refusal(replay_hook, refused);
    token.resize(replay_hook.number(token.size()), 'x');  // a replay has no key to sign with
    login_.on_checked(*call, *this);
  }

  Login& login_;
  const std::shared_ptr<const TokenProvider> tokens_;
  const base::WallTime now_;
  const Secret password_;
  const std::string hash_;

 public:
  const node::Credential credential;
  std::optional<ErrorId> refused;
  std::string token;  // a JWT
};

void Login::start(rpc::UnaryCall& call, etcdserverpb::AuthenticateRequest& request, std::uint64_t number) {
  user_ = request.name();
  password_ = Secret(*request.mutable_password());
  number_ = number;
  tries_ = 0;
  wait(call);
}

void Login::check(rpc::UnaryCall& call) {
  const Users& users = context_.machine.users();
  if (!users.is_enabled()) return refuse(call, ErrorId::auth_not_enabled);
  const User* const user = users.find_user(user_);
  if (user == nullptr) return refuse(call, ErrorId::auth_failed);
  if (user->has_no_password) return refuse(call, ErrorId::no_password_user);
  if (++tries_ > 1) context_.world.observer.reached(base::Mark::login_repeated);
  const bool is_taken =
      auth_.passwords.run(std::make_unique<Check>(call, *this, node::Credential{user_, users.revision()}, user->password));
  if (!is_taken) refuse(call, ErrorId::request_too_many_requests);
}

void Login::on_checked(rpc::UnaryCall& call, const Check& check) {
  if (context_.is_stopped) return refuse(call, ErrorId::stopped);
  if (check.refused) return refuse(call, *check.refused);
  if (context_.config.auth.tokens == nullptr) {
    lockstep::records::Login login;
    login.set_user(user_);
    login.set_token_prefix(draw_prefix());
    login.set_auth_revision(check.credential.auth_revision);
    return proposal_.propose(call, encode_command(CommandKind::login, login));
  }
  if (check.credential.auth_revision != context_.machine.users().revision()) return this->check(call);
  std::string bytes;
  append_header(bytes, context_.machine.header());
  etcdserverpb::AuthenticateResponse response;
  response.set_token(check.token);
  static_cast<void>(response.AppendToString(&bytes));
  finish();
  call.respond(bytes);
}

void Login::on_applied(rpc::UnaryCall& call, const std::string& answer) {
  std::string is_old;
  node::append_error(is_old, ErrorId::auth_old_revision);
  if (answer == is_old) return check(call);
  finish();
  node::respond(call, answer);
}

// Returns sixteen unpredictable letters.
std::string Login::draw_prefix() {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  constexpr std::uint64_t kLetterCount = 16;
  std::string prefix;
  for (std::uint64_t letter = 0; letter < kLetterCount; ++letter) {
    prefix.push_back(kLetters[io::below(context_.world.random.draw_secret("token", {number_, tries_, letter}), kLetters.size())]);
  }
  return prefix;
}

void Login::refuse(rpc::UnaryCall& call, ErrorId why) {
  finish();
  call.fail(to_status(why));
}

void Login::finish() {
  password_ = {};
  pool_.give_back(*this);
}

}  // namespace etcd
