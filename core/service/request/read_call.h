// core/service/request/read_call.h: one call of a unary read handler.
//
//   idle -> waiting for a read index -> waiting for its slice -> idle
//                                          ^          |
//                                          '- parked <'  or waiting for memory, for cold rows, or for its long read
//
// A stale read skips the read index, unless this member's state may be older than the client's position. A parked read needs no new one,
// because the member's state only becomes newer. A read whose response is large, while clients have not read earlier ones, drops it and
// runs again when there is memory.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"
#include "core/service/request/call_context.h"
#include "io/memory_ledger.h"

namespace service::inline lockstep_internal {

class ReadCall final : private node::ReadIndexWait,
                       private node::Sliced,
                       private rpc::CallCancelled,
                       private Waiter,
                       private HeldCall,
                       private io::MemoryWaiter {
 public:
  struct Staleness {
    bool is_allowed = false;
    std::optional<Position> oldest;  // that the client accepts
  };

  ReadCall(CallContext& context, node::Pool<ReadCall>& pool) : ReadIndexWait(context), context_(context), pool_(pool) {}

  // Responds, now or later, and returns to the pool.
  void start(rpc::UnaryCall& call, std::string caller, std::size_t method, std::string_view request, const Staleness& staleness);
  // Likewise for a function of the member's own program.
  void start(rpc::UnaryCall& call, lockstep::detail::LongFunction function, bool is_stale);

 private:
  void on_read_allowed() override;
  void on_read_refused(node::ErrorId why) override;
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }
  void on_woken() override { schedule(); }
  void on_memory() override { schedule(); }
  void on_cut_off(const rpc::Status& status) override { finish().fail(status); }
  void schedule();
  void begin_long_read(const Method* method);
  void take_long_answer();
  // Returns false if it has to wait for memory.
  bool respond(const Answer& answer);
  rpc::UnaryCall& finish();  // returns to the pool; the caller must end the call

  CallContext& context_;
  node::Pool<ReadCall>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::string caller_;
  std::size_t method_ = 0;
  std::string request_;
  std::optional<Position> oldest_;
  lockstep::detail::LongFunction function_;  // in the place of the method
  RowFetch fetch_{context_.limits, [this] { schedule(); }};
  std::unique_ptr<LongRead> long_;
};

}  // namespace service
