// core/etcd/auth/password_change.h: UserAdd and UserChangePassword, which hash the password before anything reaches the log
// (behaviour reference §6.2).
//
//   idle -> waiting for the read index -> hashing, if the caller is permitted -> proposed -> answered
//
// Hashing is expensive, so the caller's permission is checked first.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/etcd/auth/auth_context.h"
#include "core/etcd/auth/passwords.h"
#include "core/etcd/auth/recorded_refusal.h"
#include "core/etcd/auth/secret.h"
#include "core/etcd/command.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/operations.h"
#include "core/rpc/base64.h"

namespace etcd::inline lockstep_internal {

// `Request` has a name, a password, and a field for the hash that replaces the password.
template <typename Request>
class PasswordChange final : private LinearizableRead {
 public:
  PasswordChange(AuthContext& auth, node::Pool<PasswordChange>& pool) : LinearizableRead(auth.context), auth_(auth), pool_(pool) {}

  // Takes the request over. Requires: its password is to be hashed.
  void start(rpc::UnaryCall& call, CommandKind kind, Request& request, std::uint64_t number) {
    kind_ = kind;
    password_ = Secret(*request.mutable_password());
    request_.Swap(&request);
    number_ = number;
    wait(call);
  }

 private:
  class Hashing final : public CallWorkerTask {
   public:
    Hashing(rpc::UnaryCall& call, AuthContext& auth, CommandKind kind, Request request, const Secret& password, std::string salt)
        : CallWorkerTask(call),
          auth_(auth),
          cost_(auth.context.config.auth.bcrypt_cost),
          kind_(kind),
          request_(std::move(request)),
          password_(password),
          salt_(std::move(salt)) {}
    void run() override { request_.set_hashedpassword(rpc::base64_encode(hash_password(password_.text(), cost_, salt_))); }

   private:
    void finished(rpc::UnaryCall* call) override {
      if (call == nullptr) return;
      if (auth_.context.is_stopped) return call->fail(to_status(ErrorId::stopped));
      auth_.writes.take(auth_.context, auth_.writes).start(*call, encode_command(kind_, request_));
    }

    AuthContext& auth_;
    const unsigned cost_;
    const CommandKind kind_;
    Request request_;
    const Secret password_;
    const std::string salt_;
  };

  void answer(rpc::UnaryCall& call) override {
    Request request = std::exchange(request_, {});
    const Secret password = std::exchange(password_, {});
    pool_.give_back(*this);
    std::optional<ErrorId> refused = recorded_refusal(context_.world.random.replay_hook(), refused_password(password.text()));
    if (!refused) refused = context_.callers.refused_as_admin(call);
    if (refused) return call.fail(to_status(*refused));
    auto hashing = std::make_unique<Hashing>(call, auth_, kind_, std::move(request), password, draw_salt(context_, number_));
    if (!auth_.passwords.run(std::move(hashing))) call.fail(to_status(ErrorId::request_too_many_requests));
  }
  void abandoned() override {
    password_ = {};
    pool_.give_back(*this);
  }

  AuthContext& auth_;
  node::Pool<PasswordChange>& pool_;
  CommandKind kind_ = CommandKind::user_add;
  Request request_;
  Secret password_;
  std::uint64_t number_ = 0;  // unique among this member's password changes
};

}  // namespace etcd
