// apps/lockstep/flight/job_threads.h: a thread for each job of a replay that is under way. Only one of them and the loop runs at a time.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>

#include "io/recording/medium.h"

namespace lockstep {

// Lives until its process ends: a tape may end in the middle of a job.
class JobThreads final : public io::recording::JobStacks {
 public:
  void start(std::uint64_t strand, std::function<void()> job) override;
  bool resume(std::uint64_t strand) override;
  void suspend() override;

 private:
  struct Runner {
    std::uint64_t strand = io::recording::kLoopStrand;  // of its job; the loop's while it has none
    std::function<void()> job;
    std::condition_variable has_baton;
  };
  void pass_baton(Runner& from, Runner& to);
  [[noreturn]] void serve(Runner& runner);

  std::mutex mutex_;
  Runner loop_;
  Runner* running_ = &loop_;
  std::list<Runner> threads_;
};

}  // namespace lockstep
