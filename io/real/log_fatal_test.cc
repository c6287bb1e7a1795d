// The log of a program on RealWorld with default options, in a child process.
#include "io/real/log_fatal.h"

#include <doctest/doctest.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <string>

#include "core/base/assert.h"
#include "io/real/descriptor.h"
#include "io/real/shortage.h"
#include "io/real/world.h"

namespace io::real {

namespace {

struct ChildEnd {
  int status = 0;
  std::string output;
};

// Its stderr is a pipe that is read only after it has ended.
ChildEnd run_in_child(void (*body)(RealWorld&)) {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  const Descriptor reader(ends[0]);
  const pid_t child = ::fork();
  if (child == 0) {
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    std::signal(SIGABRT, SIG_DFL);
    ::dup2(ends[1], STDERR_FILENO);
    const DataDirectory none = DataDirectory::none();
    RealWorld world(none, {});
    body(world);
    std::_Exit(0);
  }
  ::close(ends[1]);
  ChildEnd end;
  REQUIRE(::waitpid(child, &end.status, 0) == child);
  std::array<char, 4096> bytes{};
  for (ssize_t count = 0; (count = ::read(reader.get(), bytes.data(), bytes.size())) > 0;) {
    end.output.append(bytes.data(), static_cast<std::size_t>(count));
  }
  return end;
}

}  // namespace

TEST_CASE("a crash or a shortage leaves a fatal line in the log") {
  struct Case {
    void (*body)(RealWorld&);
    std::string_view says;
  };
  const Case cases[] = {
      {[](RealWorld&) { ASSERT(::getpid() == 0); }, "ASSERT(::getpid() == 0)\"}\n"},
      {[](RealWorld&) { std::terminate(); }, R"("msg":"the process has crashed","error":"std::terminate() was called"})"},
      {[](RealWorld&) { cannot_start_without("epoll", EMFILE); }, R"("msg":"cannot start","error":"failed to allocate epoll)"},
  };
  for (const Case& each : cases) {
    const ChildEnd end = run_in_child(each.body);
    CAPTURE(end.output);
    CHECK_NE(end.status, 0);
    CHECK(end.output.starts_with(R"({"level":"fatal")"));
    CHECK_NE(end.output.find(each.says), std::string::npos);
  }
}

TEST_CASE("a stalled stderr blocks neither the log of a world nor a failed assertion") {
  const ChildEnd end = run_in_child([](RealWorld& world) {
    for (int i = 0; i < 100; ++i) world.observer().log(Level::warn, std::to_string(i) + std::string(4000, 'x'));
    ASSERT(::getpid() == 0);
  });
  REQUIRE(WIFSIGNALED(end.status));
  CHECK_EQ(WTERMSIG(end.status), SIGABRT);
}

}  // namespace io::real
