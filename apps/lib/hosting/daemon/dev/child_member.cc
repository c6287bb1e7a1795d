#include "apps/lib/hosting/daemon/dev/child_member.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/format.h"

namespace hosting::inline lockstep_internal {

namespace {

[[noreturn]] void become_member(pid_t parent, int log, const std::string& notify_socket, std::vector<std::string>& command) {
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(1);
  ::setsid();  // Ctrl-C reaches only the parent
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  ::dup2(log, STDOUT_FILENO);
  ::dup2(log, STDERR_FILENO);
  ::setenv("NOTIFY_SOCKET", notify_socket.c_str(), 1);

  std::vector<char*> arguments(command.size() + 1);
  for (std::size_t i = 0; i < command.size(); ++i) arguments[i] = command[i].data();
  ::execv(arguments.front(), arguments.data());
  base::println(stderr, "cannot run {}: {}", arguments.front(), std::strerror(errno));
  ::_exit(1);
}

}  // namespace

ChildMember::~ChildMember() {
  if (is_running()) reap();
}

base::Status ChildMember::start() {
  ASSERT(!is_running());
  const auto failure = [this] { return base::fail(base::Code::io, "cannot start " + name_ + ": " + std::strerror(errno)); };

  // An address without a path gets an unused abstract name (unix(7), "Autobind feature").
  notifications_ = io::real::Descriptor(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un address{AF_UNIX, {}};
  auto* const any_address = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (::bind(notifications_.get(), any_address, sizeof address.sun_family) != 0) return failure();
  if (::getsockname(notifications_.get(), any_address, &size) != 0) return failure();
  address.sun_path[0] = '@';

  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failure();
  log_ = io::real::Descriptor(ends[0]);
  const io::real::Descriptor child_end(ends[1]);
  ::fcntl(log_.get(), F_SETFL, O_NONBLOCK);

  const pid_t parent = ::getpid();
  was_ready_ = false;
  pid_ = ::fork();
  if (pid_ == 0) become_member(parent, child_end.get(), address.sun_path, command_);
  if (pid_ < 0) return failure();
  return {};
}

bool ChildMember::forward_log() {
  if (!log_.is_open()) return false;
  std::string bytes(64U << 10U, '\0');  // a whole pipe
  const ssize_t size = ::read(log_.get(), bytes.data(), bytes.size());
  if (size < 0) return false;
  partial_line_.append(bytes, 0, static_cast<std::size_t>(size));
  if (size == 0) log_.reset();
  if (size == 0 && !partial_line_.empty()) partial_line_ += '\n';

  std::string lines;
  for (std::size_t end = partial_line_.find('\n'); end != std::string::npos; end = partial_line_.find('\n')) {
    lines.append(name_).append(" | ").append(partial_line_, 0, end + 1);
    partial_line_.erase(0, end + 1);
  }
  std::fwrite(lines.data(), 1, lines.size(), stderr);
  return !lines.empty();
}

std::optional<int> ChildMember::poll() {
  if (!is_running()) return std::nullopt;
  std::array<char, 64> message{};
  while (::recv(notifications_.get(), message.data(), message.size() - 1, 0) > 0) {
    if (std::string_view(message.data()).starts_with("READY=1")) was_ready_ = true;
  }

  // It stays a zombie until reap(), so no other process can get the ID of its group.
  siginfo_t end{};
  if (::waitid(P_PID, static_cast<id_t>(pid_), &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_pid == 0) return std::nullopt;
  const int status = reap();
  forward_log();
  return status;
}

// Kills the member and the processes that its outboxes have started, and returns its wait status.
int ChildMember::reap() {
  ::kill(pid_, SIGKILL);
  ::kill(-pid_, SIGKILL);
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) continue;
  pid_ = 0;
  return status;
}

}  // namespace hosting
