#include "apps/lib/runs/child_process.h"
#include "core/base/format.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <string>

namespace runs {

namespace {

sim::Verdict failure_of(const ChildProcess::Work& work, double hang_seconds) {
  const auto work_without_doctest = [&work](const ParentLink& parent) {
    std::signal(SIGABRT, SIG_DFL);  // the parent aborts a child that hangs, which doctest's handler would report as a failed test
    return work(parent);
  };
  ChildProcess child(work_without_doctest, hang_seconds, Stderr::hidden);
  child.wait_for_end();
  REQUIRE_FALSE(child.result());
  return child.failure();
}

}  // namespace

TEST_CASE("a child's lines and result reach its parent") {
  ChildProcess child(
      [](const ParentLink& parent) {
        parent.send("one\n" + std::string(200'000, 'x') + "\n");
        return 7;
      },
      kHangSeconds, Stderr::hidden);
  child.wait_for_end();
  CHECK(child.take_line() == "one");
  CHECK(child.take_line() == std::string(200'000, 'x'));
  CHECK_FALSE(child.take_line());
  CHECK(child.result() == 7);
}

TEST_CASE("a child that loops or blocks in one turn hangs") {
  const sim::Verdict loops = failure_of(
      [](const ParentLink&) {
        for (std::atomic<bool> is_done = false; !is_done;) {
        }
        return 0;
      },
      0.25);
  CHECK_EQ(loops.oracle, kHangOracle);
  CHECK(loops.message.starts_with("the code under test does not return"));

  const sim::Verdict blocks = failure_of([](const ParentLink&) { return pause(); }, 0.25);
  CHECK_EQ(blocks.oracle, kHangOracle);
  CHECK(blocks.message.starts_with("the code under test blocks"));
}

TEST_CASE("a child whose turns never end hangs") {
  const sim::Verdict verdict = failure_of(
      [](const ParentLink& parent) {
        while (!parent.should_stop()) __atomic_fetch_add(parent.turn_begun(), 1, __ATOMIC_RELAXED);
        return 0;
      },
      0.02);
  CHECK(verdict.message.starts_with("the run does not end"));
}

TEST_CASE("an exit with code 0 in the code under test is a crash") {
  const sim::Verdict verdict = failure_of(
      [](const ParentLink&) -> int {
        base::println(stderr, "giving up");
        _exit(0);
      },
      kHangSeconds);
  CHECK_EQ(verdict.kind, sim::VerdictKind::crash);
  CHECK_EQ(verdict.message, "the run's process ended with code 0: giving up");
}

}  // namespace runs
