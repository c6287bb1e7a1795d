// io/completion.h: a request in flight.
#pragma once

#include <utility>

#include "core/base/result.h"
#include "io/callback.h"

namespace io::inline lockstep_internal {

// Embedded in the operation that waits for it; it must not move meanwhile. The loop calls `complete`
// exactly once, on a later turn than the request, never inside the call that asked. After a simulated
// crash nothing is called any more.
class Completion {
 public:
  virtual void complete(base::Status status) = 0;

 protected:
  ~Completion() = default;  // owned by the operation, never through this type
};

// A completion as a member that holds its callback.
class CompletionTo final : public Completion {
 public:
  explicit CompletionTo(CallbackOf<void(base::Status status)> callback) : callback_(callback) {}
  void complete(base::Status status) override { callback_(std::move(status)); }

 private:
  const CallbackOf<void(base::Status status)> callback_;
};

}  // namespace io
