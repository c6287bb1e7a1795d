#include "apps/lib/hosting/daemon/dev/local_cluster.h"

#include <poll.h>
#include <sys/wait.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/format.h"

namespace hosting::inline lockstep_internal {

namespace {

using SteadyClock = std::chrono::steady_clock;

// Longer than an election, so that killing the leader shows a failover.
constexpr std::chrono::seconds kMemberRestartDelay(2);
// The instructions come last on the screen, unless the log never pauses.
constexpr std::chrono::milliseconds kLogPause(400);
constexpr std::chrono::seconds kLogPauseTimeout(2);

volatile std::sig_atomic_t is_dev_stopping = 0;

void catch_stop_signals() {
  struct sigaction action{};
  action.sa_handler = [](int /*signal*/) { is_dev_stopping = 1; };
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE}) {
    struct sigaction before{};
    ::sigaction(signal, &action, &before);
    if (signal == SIGHUP && before.sa_handler == SIG_IGN) ::sigaction(signal, &before, nullptr);  // under nohup
  }
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, waitpid() reports nothing
}

// Waits briefly for log lines, and returns whether there were any.
bool forward_logs(std::list<ChildMember>& members) {
  std::vector<pollfd> logs;
  for (const ChildMember& member : members) logs.push_back({member.log_descriptor(), POLLIN, 0});
  ::poll(logs.data(), logs.size(), 50);
  bool has_lines = false;
  for (ChildMember& member : members) has_lines = member.forward_log() || has_lines;
  return has_lines;
}

std::string end_text(int status) {
  if (WIFEXITED(status)) return "has exited with code " + std::to_string(WEXITSTATUS(status));
  return "has died (" + std::string(::strsignal(WTERMSIG(status))) + ")";
}

}  // namespace

base::Status supervise(std::list<ChildMember>& members, const std::function<bool()>& try_founding, const std::function<void()>& on_ready) {
  catch_stop_signals();
  std::map<std::string, SteadyClock::time_point> starts_at;  // by name
  SteadyClock::time_point logged_at = SteadyClock::now();
  SteadyClock::time_point unready_at = logged_at;
  bool is_founded = false;
  bool has_announced = false;

  while (is_dev_stopping == 0) {
    const SteadyClock::time_point now = SteadyClock::now();
    for (ChildMember& member : members) {
      if (const std::optional<int> status = member.poll()) {
        if (!has_announced && !member.was_ready() && WIFEXITED(*status) && WEXITSTATUS(*status) <= 2) {
          return base::fail(base::Code::io, member.name() + " " + end_text(*status) + " at its start; its last line above has the cause");
        }
        base::println(stderr, "dev | {} {}, and restarts soon", member.name(), end_text(*status));
        starts_at[member.name()] = now + kMemberRestartDelay;
      }
      if (!member.is_running() && now >= starts_at[member.name()]) {
        if (base::Status started = member.start(); !started) return started;
        base::println(stderr, "dev | {} is process {}", member.name(), member.pid());
      }
      if (!member.is_running() || !member.was_ready()) unready_at = now;
    }

    is_founded = is_founded || try_founding();
    const bool is_time = unready_at < now && (now > logged_at + kLogPause || now > unready_at + kLogPauseTimeout);
    if (is_time && !std::exchange(has_announced, true)) on_ready();
    if (forward_logs(members)) logged_at = now;
  }
  return {};
}

}  // namespace hosting
