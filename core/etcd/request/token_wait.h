// core/etcd/request/token_wait.h: a stream whose client has a token of an entry that this member has not applied yet (callers.h). It waits for a read
// index, once: what is not known then is no token. Without a read index the token cannot be judged, and the stream ends as unavailable.
#pragma once

#include <cstdint>

#include "core/etcd/request/callers.h"
#include "core/etcd/request/linearizable_read.h"

namespace etcd {

class TokenWaitListener {
 public:
  virtual void on_token_settled() = 0;               // on a later turn, or at the end of this one
  virtual void on_token_undecided(ErrorId why) = 0;  // likewise

 protected:
  ~TokenWaitListener() = default;
};

class TokenWait final : private ReadIndexWait {
 public:
  TokenWait(ServiceContext& context, TokenWaitListener& listener) : ReadIndexWait(context), listener_(listener) {}

  // True: the stream goes on with one of the two.
  bool must_wait(const rpc::CallContext& call) {
    if (stage_ == Stage::fresh && context_.callers.is_ahead(call)) {
      stage_ = Stage::waiting;
      if (!context_.is_stopped) begin_waiting();  // otherwise the stream ends with the member
    }
    return stage_ == Stage::waiting;
  }
  void stop() { stop_waiting(); }

 private:
  void on_read_refused(ErrorId why) override { listener_.on_token_undecided(why); }
  void on_read_allowed() override {
    stage_ = Stage::settled;
    listener_.on_token_settled();
  }

  enum class Stage : std::uint8_t { fresh, waiting, settled };
  TokenWaitListener& listener_;
  Stage stage_ = Stage::fresh;
};

}  // namespace etcd
