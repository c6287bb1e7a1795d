// core/service/request/write_call.h: one call that goes through the log.
//
//   idle -> trying -> proposed -> idle
//             ^  \        |
//             |   v       v
//             '-- parked, backing off, or waiting for the cold rows of its trial
//
// A handler that may wait is first run as a trial on this member's state, and its call is proposed only if it would not wait. So a call
// costs no entries while it is parked. The trial may see an old state, but every later entry can still wake the call.
//
// The outcome of a proposed call may say that it waits, but not for what. The call then repeats its trial. If that would not wait, the
// leader's handler differs from this member's, and the call backs off before it is proposed again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/pool.h"
#include "core/node/request/large_response.h"
#include "core/node/request/log_write.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

class WriteCall final : private node::LogWrite,
                        private node::LargeResponseListener,
                        private node::Sliced,
                        private node::LeaderWait,
                        private Waiter,
                        private HeldCall {
 public:
  WriteCall(CallContext& context, node::Pool<WriteCall>& pool)
      : LogWrite(context), context_(context), pool_(pool), large_(context, *this) {}

  // Responds, now or later, and returns to the pool. `command` is encoded, and `session` is its retry_id().
  void start(rpc::UnaryCall& call, std::string caller, std::string command, std::uint64_t session, bool may_wait,
             std::optional<base::Duration> key_lifetime = {});

 private:
  // Holds the call while LogWrite does not.
  struct Holder final : rpc::CallCancelled {
    explicit Holder(WriteCall& its_write) : write(its_write) {}
    void on_cancelled() override { write.finish(); }
    WriteCall& write;
  };

  void run_slice() override { attempt(); }
  std::uint64_t connection() const override { return call_->connection(); }
  void on_woken() override;
  void on_cut_off(const rpc::Status& status) override;
  void on_new_leader(base::MemberId leader) override;
  rpc::Status status_of(node::ErrorId id) const override;
  std::expected<node::Credential, node::ErrorId> author_of(const rpc::CallContext& /*call*/, std::string_view /*command*/) override {
    return node::Credential{caller_, 0};
  }
  void applied(rpc::UnaryCall& call, std::string encoded) override;
  void abandoned() override { finish(); }
  void on_large_answer_over() override { pool_.give_back(*this); }

  void attempt();
  // Returns false if the call now waits, or has ended.
  bool passes_trial();
  void park(std::string_view reads);
  void back_off();
  void fail(node::ErrorId id);
  // Both return the call, which the caller must end unless it has ended. finish() also returns to the pool.
  rpc::UnaryCall& stop();
  rpc::UnaryCall& finish();

  CallContext& context_;
  node::Pool<WriteCall>& pool_;
  node::LargeResponse large_;
  Holder holder_{*this};
  io::Timer backoff_{[this] { context_.slices.add(*this); }};
  RowFetch fetch_{context_.limits, [this] { on_woken(); }};
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::string caller_;
  std::string command_;
  std::uint64_t session_ = 0;
  std::optional<base::Instant> too_old_at_;  // set for a call with an idempotency key
  bool may_wait_ = false;
  bool was_withdrawn_ = false;  // a withdrawn proposal may still take effect
};

}  // namespace service
