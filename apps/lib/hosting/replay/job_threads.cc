#include "apps/lib/hosting/replay/job_threads.h"

#include <algorithm>
#include <utility>

#include "io/real/thread.h"

namespace hosting::inline lockstep_internal {

void JobThreads::start(std::uint64_t strand, std::function<void()> job) {
  auto idle = std::find_if(threads_.begin(), threads_.end(), [](const Runner& one) { return one.strand == io::recording::kLoopStrand; });
  if (idle == threads_.end()) {
    idle = threads_.emplace(idle);
    io::real::start_thread("job", [this, runner = &*idle] { serve(*runner); }).detach();
  }
  idle->strand = strand;
  idle->job = std::move(job);
  switch_runner(loop_, *idle);
}

bool JobThreads::resume(std::uint64_t strand) {
  const auto found = std::find_if(threads_.begin(), threads_.end(), [strand](const Runner& one) { return one.strand == strand; });
  if (found == threads_.end()) return false;
  switch_runner(loop_, *found);
  return true;
}

void JobThreads::suspend() { switch_runner(*running_, loop_); }

// Lets `to` run, and returns when `from` may run again.
void JobThreads::switch_runner(Runner& from, Runner& to) {
  std::unique_lock lock(mutex_);
  running_ = &to;
  to.has_baton.notify_one();
  from.has_baton.wait(lock, [&] { return running_ == &from; });
}

void JobThreads::serve(Runner& runner) {
  {
    std::unique_lock lock(mutex_);
    runner.has_baton.wait(lock, [&] { return running_ == &runner; });
  }
  for (;;) {
    runner.job();
    runner.strand = io::recording::kLoopStrand;
    suspend();
  }
}

}  // namespace hosting
