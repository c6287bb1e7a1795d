#include "apps/lib/flight/replay/child_text.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <memory>
#include <system_error>

#include "apps/lib/runs/stderr_tap.h"

namespace hosting::inline lockstep_internal {
namespace {

struct CloseFile {
  void operator()(std::FILE* file) const { static_cast<void>(std::fclose(file)); }
};

std::string all_of(std::FILE* file) {
  std::rewind(file);
  std::string out;
  char piece[4096];
  for (std::size_t count = 0; (count = std::fread(piece, 1, sizeof piece, file)) > 0;) out.append(piece, count);
  return out;
}

std::FILE* answer_to_parent = nullptr;

}  // namespace

void end_child_with(const std::string& text) {
  const bool is_written = std::fwrite(text.data(), 1, text.size(), answer_to_parent) == text.size() && std::fflush(answer_to_parent) == 0;
  ::_exit(is_written ? 0 : 3);
}

base::Result<std::string> text_from_child(const std::function<std::string()>& work) {
  const std::unique_ptr<std::FILE, CloseFile> answer(::fdopen(::memfd_create("answer", 0), "w+"));
  const auto failed = [](const std::string& what) {
    return base::fail(base::Code::io, what + ": " + std::error_code(errno, std::generic_category()).message());
  };
  if (answer == nullptr) return failed("cannot create a temporary file");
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
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return all_of(answer.get());
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE) return base::fail(base::Code::io, "the reader of the output has closed its pipe");
  return base::fail(base::Code::io, runs::crash_text(status, said.text()));
}

}  // namespace hosting
