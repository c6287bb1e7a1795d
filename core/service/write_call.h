// core/service/write_call.h: one call that goes through the log.
//
//   idle -> trying -> proposed -> idle
//             ^  \        |
//             |   v       v
//             '-- parked
//
// A handler that may wait is first run as a trial on this member's state, and its call is proposed only if it would not wait. So a call
// costs no entries while it is parked. The trial may see an old state, but every later entry can still wake the call.
#pragma once

#include <cstdint>
#include <string>

#include "core/node/pool.h"
#include "core/node/request/large_response.h"
#include "core/node/request/log_write.h"
#include "core/service/call_context.h"

namespace service {

class WriteCall final : private node::LogWrite,
                        private node::LargeResponseListener,
                        private node::Sliced,
                        private node::LeaderWait,
                        private Waiter {
 public:
  WriteCall(CallContext& context, node::Pool<WriteCall>& pool)
      : LogWrite(context), context_(context), pool_(pool), large_(context, *this) {}

  // Responds, now or later, and returns to the pool. `command` is encoded, and has this session.
  void start(rpc::UnaryCall& call, std::string command, std::uint64_t session, bool may_wait);

 private:
  // Holds the call while LogWrite does not.
  struct Holder final : rpc::CallCancelled, node::LedStream {
    explicit Holder(WriteCall& its_write) : write(its_write) {}
    void on_cancelled() override { write.finish(); }
    void on_no_leader() override { write.fail(node::ErrorId::no_leader); }
    WriteCall& write;
  };

  void run_slice() override { attempt(); }
  std::uint64_t connection() const override { return call_->connection(); }
  void on_woken() override;
  void on_new_leader(base::MemberId leader) override;
  rpc::Status status_of(node::ErrorId id) const override;
  void applied(rpc::UnaryCall& call, std::string answer) override;
  void abandoned() override { finish(); }
  void on_large_answer_over() override { pool_.give_back(*this); }

  void attempt();
  void park(std::string condition);
  void fail(node::ErrorId id);
  // Both return the call, which the caller must end unless it has ended. finish() also returns to the pool.
  rpc::UnaryCall& stop();
  rpc::UnaryCall& finish();

  CallContext& context_;
  node::Pool<WriteCall>& pool_;
  node::LargeResponse large_;
  Holder holder_{*this};
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::string command_;
  std::uint64_t session_ = 0;
  bool may_wait_ = false;
  bool was_withdrawn_ = false;    // a withdrawn proposal may still take effect
  std::uint64_t held_bytes_ = 0;  // its share of Context::held_bytes, once it was parked
};

}  // namespace service
