#include "io/tls/handshake_queue.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"

namespace io::tls::inline lockstep_internal {

namespace {

// Leaves one processor for the loop and one for the WAL.
constexpr std::size_t kThreads = 2;
// Several, so that a thread has its next step ready while the loop is busy.
constexpr std::size_t kStepsPerThread = 4;

}  // namespace

void HandshakeStep::finished() { queue_->on_finished(*this); }

HandshakeQueue::HandshakeQueue(io::Workers& workers, std::string_view name) {
  for (std::size_t i = 0; i < kThreads; ++i) threads_.push_back({workers.open_queue(std::string(name) + "-" + std::to_string(i)), {}});
}

void HandshakeQueue::submit(std::unique_ptr<HandshakeStep> step) {
  step->queue_ = this;
  waiting_.push_back(std::move(step));
  fill();
}

void HandshakeQueue::fill() {
  while (!waiting_.empty()) {
    const auto idlest = std::min_element(threads_.begin(), threads_.end(),
                                         [](const Thread& a, const Thread& b) { return a.running.size() < b.running.size(); });
    if (idlest->running.size() >= kStepsPerThread) return;
    HandshakeStep& step = *waiting_.front();
    step.thread_ = static_cast<std::size_t>(idlest - threads_.begin());
    idlest->running.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
    idlest->queue->submit(step);
  }
}

void HandshakeQueue::on_finished(HandshakeStep& step) {
  std::deque<std::unique_ptr<HandshakeStep>>& running = threads_[step.thread_].running;
  ASSERT(running.front().get() == &step);  // a thread finishes its steps in order
  std::unique_ptr<HandshakeStep> own = std::move(running.front());
  running.pop_front();
  fill();
  step.on_result(std::move(own));
}

}  // namespace io::tls
