// core/etcd/auth/auth_context.h: what the calls of the service Auth work with, and work that is done for one of them by a thread for passwords.
#pragma once

#include <string>

#include "core/etcd/auth/password_queue.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/service_context.h"
#include "core/etcd/request/write_operation.h"

namespace etcd {

struct AuthContext {
  ServiceContext& context;
  PasswordQueue& passwords;
  Pool<WriteOperation> writes{};
};

class CallWorkerTask : public WorkerTask, private rpc::CallCancelled {
 public:
  explicit CallWorkerTask(rpc::UnaryCall& call) : call_(&call) { call.on_cancel(*this); }
  void finished() final { finished(call_); }

 private:
  // On the loop. Null: the call has ended meanwhile.
  virtual void finished(rpc::UnaryCall* call) = 0;
  void on_cancelled() final { call_ = nullptr; }

  rpc::UnaryCall* call_;
};

// Two draws make it.
inline std::string draw_salt(ServiceContext& context, std::uint64_t number) {
  std::string salt;
  for (const std::uint64_t half : {0U, 1U}) {
    std::uint64_t drawn = context.world.random.draw_secret("password-salt", {number, half});
    for (int byte = 0; byte < 8; ++byte, drawn >>= 8U) salt.push_back(static_cast<char>(drawn & 0xffU));
  }
  return salt;
}

}  // namespace etcd
