// core/etcd/auth/login.h: Auth/Authenticate, which checks a password and returns a token (behaviour reference §6.4).
//
//   idle -> waiting for the read index -> checking the password -> proposed, for a simple token -> idle
//                                         ^ again if users or roles have changed meanwhile
//
// All members must know a simple token, so it goes through the log. A JWT is self-contained. The password never leaves this member.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/api/auth.pb.h"
#include "core/etcd/auth/auth_context.h"
#include "core/etcd/auth/secret.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/operations.h"
#include "core/node/pool.h"

namespace etcd::inline lockstep_internal {

class Login final : private LinearizableRead {
 public:
  Login(AuthContext& auth, node::Pool<Login>& pool) : LinearizableRead(auth.context), auth_(auth), pool_(pool), proposal_(*this) {}

  // Responds now or later, then returns to the pool. `number` is unique among this member's logins. Wipes the password in `request`.
  void start(rpc::UnaryCall& call, etcdserverpb::AuthenticateRequest& request, std::uint64_t number);

 private:
  class Check;

  class Proposal final : public LogWrite {
   public:
    explicit Proposal(Login& login) : LogWrite(login.auth_.context), login_(login) {}
    using LogWrite::propose;

   private:
    void applied(rpc::UnaryCall& call, std::string answer) override { login_.on_applied(call, answer); }
    void abandoned() override { login_.finish(); }
    Login& login_;
  };

  void answer(rpc::UnaryCall& call) override { check(call); }
  void abandoned() override { finish(); }

  void check(rpc::UnaryCall& call);
  void on_checked(rpc::UnaryCall& call, const Check& check);
  void on_applied(rpc::UnaryCall& call, const std::string& answer);
  std::string draw_prefix();
  void refuse(rpc::UnaryCall& call, ErrorId why);
  void finish();

  AuthContext& auth_;
  node::Pool<Login>& pool_;
  Proposal proposal_;
  std::string user_;
  Secret password_;
  std::uint64_t number_ = 0;
  std::uint64_t tries_ = 0;
};

}  // namespace etcd
