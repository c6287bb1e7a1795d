#include "apps/lockstep/mutation/process_pool.h"

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/assert.h"

namespace lockstep {

void ProcessPool::run() {
  const auto seconds = [](const timeval& time) { return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6; };
  while (!waiting_.empty() || !running_.empty()) {
    for (; !waiting_.empty() && running_.size() < jobs_; waiting_.pop_front()) {
      const pid_t child = ::fork();
      ASSERT(child >= 0);
      if (child == 0) {
        ::execl("/bin/sh", "sh", "-c", waiting_.front().first.c_str(), nullptr);
        ::_exit(127);
      }
      running_.emplace(child, std::move(waiting_.front().second));
    }
    int status = 0;
    rusage usage{};
    const auto ended = running_.extract(::wait4(-1, &status, 0, &usage));
    if (ended) ended.mapped()({status == 0, seconds(usage.ru_utime) + seconds(usage.ru_stime)});
  }
}

}  // namespace lockstep
