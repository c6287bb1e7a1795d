// io/tls/handshake_queue.h: runs the expensive steps of TLS handshakes on worker threads.
//
// A thousand clients that reconnect together need a thousand signatures. They queue here without delaying other work: only a limited number
// of steps is submitted to the threads at a time, which also limits the results that the loop handles in one turn.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "io/workers.h"

namespace io::tls::inline lockstep_internal {

class HandshakeQueue;

// One step of a handshake. The queue owns it until it is done, so it may outlive its handshake.
class HandshakeStep : private io::Job {
 public:
  virtual ~HandshakeStep() = default;

 protected:
  void run() override = 0;
  // Called on the loop. `step` is this object.
  virtual void on_result(std::unique_ptr<HandshakeStep> step) = 0;

 private:
  friend class HandshakeQueue;
  void finished() final;

  HandshakeQueue* queue_ = nullptr;
  std::size_t thread_ = 0;
};

class HandshakeQueue {
 public:
  // `name` is unique within the member.
  HandshakeQueue(io::Workers& workers, std::string_view name);
  HandshakeQueue(const HandshakeQueue&) = delete;
  HandshakeQueue& operator=(const HandshakeQueue&) = delete;

  // Steps start in FIFO order, and the threads take turns.
  void submit(std::unique_ptr<HandshakeStep> step);

 private:
  friend class HandshakeStep;
  struct Thread {
    std::unique_ptr<io::WorkQueue> queue;
    std::deque<std::unique_ptr<HandshakeStep>> running;  // the first is running, and the others are queued on the thread
  };

  void fill();
  void on_finished(HandshakeStep& step);

  std::deque<std::unique_ptr<HandshakeStep>> waiting_;
  std::vector<Thread> threads_;
};

}  // namespace io::tls
