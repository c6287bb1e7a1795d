// core/etcd/auth/auth_context.h: state shared by the handlers of the Auth service, and the base class of their password hashing tasks.
#pragma once

#include <string>

#include "core/etcd/auth/password_queue.h"
#include "core/etcd/request/service_context.h"
#include "core/node/pool.h"
#include "core/node/request/write_operation.h"

namespace etcd::inline lockstep_internal {

struct AuthContext {
  ServiceContext& context;
  PasswordQueue& passwords;
  node::Pool<node::WriteOperation> writes{};
};

class CallWorkerTask : public node::WorkerTask, private rpc::CallCancelled {
 public:
  explicit CallWorkerTask(rpc::UnaryCall& call) : call_(&call) { call.on_cancel(*this); }
  void finished() final { finished(call_); }

 private:
  // Runs on the event loop. `call` is null if the call has ended meanwhile.
  virtual void finished(rpc::UnaryCall* call) = 0;
  void on_cancelled() final { call_ = nullptr; }

  rpc::UnaryCall* call_;
};

// Makes a 16-byte salt from two random draws.
inline std::string draw_salt(ServiceContext& context, std::uint64_t number) {
  std::string salt;
  for (const std::uint64_t half : {0U, 1U}) {
    std::uint64_t drawn = context.world.random.draw_secret("password-salt", {number, half});
    for (int byte = 0; byte < 8; ++byte, drawn >>= 8U) salt.push_back(static_cast<char>(drawn & 0xffU));
  }
  return salt;
}

}  // namespace etcd
