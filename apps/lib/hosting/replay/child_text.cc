#include "apps/lib/hosting/replay/child_text.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <system_error>

#include "apps/lib/runs/stderr_tap.h"
#include "io/real/descriptor.h"
#include "io/real/log_target.h"
#include "io/real/whole_file.h"

namespace hosting::inline lockstep_internal {
namespace {

int answer_to_parent = -1;

}  // namespace

void end_child_with(const std::string& text) { ::_exit(io::real::write_whole(answer_to_parent, text) ? 0 : 3); }

base::Result<std::string> text_from_child(const std::function<std::string()>& work) {
  const io::real::Descriptor answer(::memfd_create("answer", 0));
  const auto failed = [](const std::string& what) {
    return base::fail(base::Code::io, what + ": " + std::error_code(errno, std::generic_category()).message());
  };
  if (!answer.is_open()) return failed("cannot create a temporary file");
  std::fflush(stdout);
  runs::StderrTap said;
  said.open();
  const pid_t pid = ::fork();
  if (pid < 0) return failed("cannot start a child process");
  if (pid == 0) {
    said.in_child();
    answer_to_parent = answer.get();
    end_child_with(work());
  }
  said.in_parent();
  said.drain();
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
    if (::lseek(answer.get(), 0, SEEK_SET) != 0) return failed("cannot read a temporary file");
    return io::real::read_to_end(answer.get());
  }
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE) return base::fail(base::Code::io, "the reader of the output has closed its pipe");
  return base::fail(base::Code::io, runs::crash_text(status, said.text()));
}

}  // namespace hosting
