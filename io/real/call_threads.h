// io/real/call_threads.h: the threads of Workers::call(). One that has finished a call waits some seconds for another.
//
// Invariant: there is a free thread for each queued call, so a call that never returns delays no other. But only one sleeping thread is
// woken at a time. It wakes the next when it takes a call, so a series of quick calls costs about two wake-ups, and not one each.
#pragma once

#include <functional>
#include <memory>

namespace io::real::inline lockstep_internal {

class CallThreads {
 public:
  CallThreads();
  CallThreads(const CallThreads&) = delete;
  CallThreads& operator=(const CallThreads&) = delete;
  ~CallThreads() { close(); }

  // The call may not begin before wake(). Returns false if the system has no thread to give.
  bool add(std::function<void()> call);
  void wake();
  // Returns when the queued calls have begun, and the free threads have ended. The others end after their calls. May be called twice.
  void close();

 private:
  class Shared;
  const std::shared_ptr<Shared> shared_;  // the threads may outlive this object
};

}  // namespace io::real
