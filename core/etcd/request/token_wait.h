// core/etcd/request/token_wait.h: delays a stream whose token comes from a log entry that this member has not applied yet (callers.h).
//
// The stream waits for one read index. A token that is still unknown then is invalid. If the read index fails, the member cannot check the
// token, and the stream fails as unavailable.
#pragma once

#include <cstdint>

#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/operations.h"

namespace etcd::inline lockstep_internal {

class TokenWaitListener {
 public:
  virtual void on_token_settled() = 0;               // on a later turn, or at the end of this one
  virtual void on_token_undecided(ErrorId why) = 0;  // called at the same times

 protected:
  ~TokenWaitListener() = default;
};

class TokenWait final : private ReadIndexWait {
 public:
  TokenWait(ServiceContext& context, TokenWaitListener& listener) : ReadIndexWait(context), listener_(listener) {}

  // Returns true if the stream must wait for one of the listener's two callbacks.
  bool must_wait(const rpc::CallContext& call) {
    if (stage_ == Stage::fresh && context_.callers.is_ahead(call)) {
      stage_ = Stage::waiting;
      if (!context_.is_stopped) begin_waiting();  // otherwise the stream ends with the member
    }
    return stage_ == Stage::waiting;
  }
  void stop() { stop_waiting(); }

 private:
  void on_read_refused(node::ErrorId why) override { listener_.on_token_undecided(why); }
  void on_read_allowed() override {
    stage_ = Stage::settled;
    listener_.on_token_settled();
  }

  enum class Stage : std::uint8_t { fresh, waiting, settled };
  TokenWaitListener& listener_;
  Stage stage_ = Stage::fresh;
};

}  // namespace etcd
