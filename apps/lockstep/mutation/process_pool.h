// apps/lockstep/mutation/process_pool.h: runs shell commands, a few at a time.
#pragma once

#include <sys/types.h>

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace lockstep {

class ProcessPool {
 public:
  struct Result {
    bool has_succeeded = false;
    double cpu_seconds = 0;  // with its children
  };
  using Done = std::function<void(const Result&)>;

  explicit ProcessPool(unsigned jobs) : jobs_(jobs) {}

  // `done` may add commands.
  void add(std::string command, Done done) { waiting_.emplace_back(std::move(command), std::move(done)); }
  // Runs until no command is left.
  void run();

 private:
  const unsigned jobs_;
  std::deque<std::pair<std::string, Done>> waiting_;
  std::map<pid_t, Done> running_;
};

}  // namespace lockstep
