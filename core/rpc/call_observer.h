// core/rpc/call_observer.h: for who wants to know what unary calls did, once they have ended: slow ones, and those that are traced.
//
// A call that is answered in the turn in which its request came costs it a few instructions. One that waits keeps the begin of its request as well.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/rpc/status.h"

namespace rpc {

class CallContext;

// Where a call has been, as far as its handler says so.
struct CallSteps {
  std::uint64_t entry = 0;   // of the log, which decided it; 0: none did
  base::Instant applied;     // when that took effect here
  base::Instant agreed;      // the members had agreed on what it has to see; the zero instant: it did not ask them
  base::Instant read_began;  // likewise: it read nothing
  std::uint64_t keys = 0;    // in the range that it read
};

struct EndedCall {
  const CallContext& context;
  std::string_view path;
  unsigned interest = 0;  // as CallObserver::interest() had it
  base::Instant began;    // with its request
  base::Instant ended;
  std::string_view request;  // its first bytes
  std::size_t request_size = 0;
  std::string_view answer;  // empty also when it is long
  std::size_t answer_size = 0;
  const Status& status;
  const CallSteps& steps;
};

class CallObserver {
 public:
  // When it begins. Not 0: on_ended() follows however soon it ends.
  virtual unsigned interest(const CallContext& call) = 0;
  virtual void on_ended(const EndedCall& call) = 0;
  // Of calls that take longer it always hears.
  base::Duration patience() const { return patience_; }

 protected:
  ~CallObserver() = default;
  base::Duration patience_ = std::chrono::hours(1);
};

// What a call remembers for it.
class ObservedCall {
 public:
  static constexpr std::size_t kKeptBytes = 1024;  // of a request

  // Null: nobody watches.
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
  // The request is about to go.
  void keep_request() {
    if (watch_ == nullptr) return;
    kept_.assign(request_.substr(0, kKeptBytes));
    request_ = kept_;
  }
  // `answer` lives until end(), or is empty.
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
  CallObserver* watch_ = nullptr;  // null: there is nobody, or it has been told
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
