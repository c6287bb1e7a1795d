// apps/lib/hosting/replay/job_threads.h: gives each running job of a replay its own thread. Only one thread, a job's or the event loop's, runs
// at a time.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>

#include "io/recording/medium.h"

namespace hosting::inline lockstep_internal {

// Must live until the process exits, because a recording may end in the middle of a job.
class JobThreads final : public io::recording::JobStacks {
 public:
  void start(std::uint64_t strand, std::function<void()> job) override;
  bool resume(std::uint64_t strand) override;
  void suspend() override;

 private:
  struct Runner {
    std::uint64_t strand = io::recording::kLoopStrand;  // the strand of its job; kLoopStrand while idle
    std::function<void()> job;
    std::condition_variable has_baton;
  };
  void switch_runner(Runner& from, Runner& to);
  [[noreturn]] void serve(Runner& runner);

  std::mutex mutex_;
  Runner loop_;
  Runner* running_ = &loop_;
  std::list<Runner> threads_;
};

}  // namespace hosting
