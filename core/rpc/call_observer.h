// core/rpc/call_observer.h: reports finished unary calls that were slow or traced.
//
// A call that finishes in the turn of its request costs a few instructions. A call that waits also keeps a copy of the start of its
// request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/rpc/status.h"

namespace rpc::inline lockstep_internal {

class CallContext;

// The stages that a call went through, as reported by its handler.
struct CallSteps {
  std::uint64_t entry = 0;   // the index of its log entry; 0: it has none
  base::Instant applied;     // when that entry was applied on this member
  base::Instant agreed;      // when its ReadIndex was confirmed; zero: it needed none
  base::Instant read_began;  // zero: it read nothing
  std::uint64_t keys = 0;    // in the range that it read
};

struct EndedCall {
  const CallContext& context;
  std::string_view path;
  unsigned interest = 0;  // the result of CallObserver::interest()
  base::Instant began;    // when its request arrived
  base::Instant ended;
  std::string_view request;  // its first bytes
  std::size_t request_size = 0;
  std::string_view answer;  // empty if the response is large
  std::size_t answer_size = 0;
  const Status& status;
  const CallSteps& steps;
};

class CallObserver {
 public:
  // Called when a call begins. If it returns non-zero, on_ended() is called however fast the call is.
  virtual unsigned interest(const CallContext& call) = 0;
  virtual void on_ended(const EndedCall& call) = 0;
  // Calls that take longer than this are always reported.
  base::Duration patience() const { return patience_; }

 protected:
  ~CallObserver() = default;
  base::Duration patience_ = std::chrono::hours(1);
};

// The state that a call keeps for its CallObserver.
class ObservedCall {
 public:
  static constexpr std::size_t kKeptBytes = 1024;  // how much of a request is kept

  // `watch` may be null.
  void begin(CallObserver* watch, const CallContext& call, std::string_view request, base::Instant now) {
    watch_ = watch;
    if (watch == nullptr) return;
    interest_ = watch->interest(call);
    began_ = now;
    request_ = request;
    request_size_ = request.size();
    answer_size_ = 0;
    steps_ = {};
  }
  // Copies the start of the request before its buffer is released.
  void keep_request() {
    if (watch_ == nullptr) return;
    kept_.assign(request_.substr(0, kKeptBytes));
    request_ = kept_;
  }
  // `answer` must stay valid until end(), or be empty.
  void answer(std::string_view answer, std::size_t size) {
    answer_ = answer;
    answer_size_ = size;
  }
  void end(const CallContext& call, std::string_view path, const Status& status, base::Instant now) {
    if (watch_ == nullptr) return;
    if (interest_ != 0 || now - began_ > watch_->patience()) {
      watch_->on_ended({call, path, interest_, began_, now, request_, request_size_, answer_, answer_size_, status, steps_});
    }
    watch_ = nullptr;
    answer_ = {};
  }
  CallSteps* steps() { return watch_ == nullptr ? nullptr : &steps_; }

 private:
  CallObserver* watch_ = nullptr;  // null: there is no observer, or it was already notified
  unsigned interest_ = 0;
  base::Instant began_;
  std::string_view request_;
  std::size_t request_size_ = 0;
  std::string kept_;
  std::string_view answer_;
  std::size_t answer_size_ = 0;
  CallSteps steps_;
};

}  // namespace rpc
