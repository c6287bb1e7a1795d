#include "io/real/world.h"

#include <doctest/doctest.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <memory>
#include <set>
#include <vector>

#include "io/real/signals.h"
#include "io/real/test_directory.h"
#include "io/work_list.h"

namespace io::real {

namespace {

struct Stopper final : SignalHandler {
  explicit Stopper(RealWorld& stopped) : world(stopped) {}
  void on_stop_signal(int signal) override {
    signals.push_back(signal);
    if (signals.size() == 2) world.stop();
  }
  RealWorld& world;
  std::vector<int> signals;
};

// Sends signals to this process from a job, that is from a helper thread.
struct SendSignals final : Job {
  void run() override {
    ::kill(::getpid(), SIGTERM);
    ::kill(::getpid(), SIGINT);
  }
  void finished() override { is_finished = true; }
  bool is_finished = false;
};

// An input that is work for half a turn.
struct LargeInput final : Source {
  explicit LargeInput(RealLoop& of) : loop(of), id(of.enroll(*this)) {
    REQUIRE(::pipe(ends) == 0);
    REQUIRE(::write(ends[1], "x", 1) == 1);
    loop.watch(id, ends[0], EPOLLIN);
  }
  ~LargeInput() {
    loop.retire(id);
    ::close(ends[0]);
    ::close(ends[1]);
  }
  void on_ready(std::uint32_t) override {
    char byte = 0;
    REQUIRE(::read(ends[0], &byte, 1) == 1);
    ++count;
    loop.budget().pay(Work::row_read, 1000);
  }
  RealLoop& loop;
  SourceId id;
  int ends[2] = {};
  int count = 0;
};

}  // namespace

TEST_CASE("inputs that are too much for one turn are handled in the next ones, each once") {
  const DataDirectory none = DataDirectory::none();
  RealWorld real(none, {});
  std::vector<std::unique_ptr<LargeInput>> inputs;
  for (int i = 0; i < 3; ++i) inputs.push_back(std::make_unique<LargeInput>(real.loop()));
  for (int turn = 1; turn <= 4; ++turn) {
    real.run_turn(base::Duration(0));
    int count = 0;
    for (const auto& input : inputs) count += input->count;
    CHECK_EQ(count, std::min(turn, 3));
  }
}

TEST_CASE("SIGTERM and SIGINT arrive as inputs of the loop") {
  const DataDirectory none = DataDirectory::none();
  RealWorld real(none, {});
  Stopper stopper(real);
  const StopSignals signals(real.loop(), stopper);
  const auto queue = real.world().workers.open_queue("signals");
  SendSignals job;
  queue->submit(job);
  real.run();
  while (!job.is_finished) real.run_turn(base::Duration(-1));
  CHECK_EQ(std::multiset<int>(stopper.signals.begin(), stopper.signals.end()), std::multiset<int>{SIGINT, SIGTERM});
}

TEST_CASE("a write to a closed pipe is an error, not a death") {
  const DataDirectory none = DataDirectory::none();
  const RealWorld real(none, {});
  int ends[2] = {};
  REQUIRE(::pipe(ends) == 0);
  const Descriptor in(ends[1]);
  { const Descriptor out(ends[0]); }
  CHECK_EQ(::write(in.get(), "x", 1), -1);
  CHECK_EQ(errno, EPIPE);
}

TEST_CASE("a job in flight may be abandoned") {
  struct Nothing final : Job {
    void run() override {}
    void finished() override { is_finished = true; }
    bool is_finished = false;
  };
  const DataDirectory none = DataDirectory::none();
  RealWorld real(none, {});
  Nothing job;
  Nothing late;
  {
    const auto queue = real.world().workers.open_queue("nothing");
    queue->submit(job);
    real.abandon();
    queue->submit(late);
    real.run_turn(base::Duration(0));
  }
  CHECK_FALSE(job.is_finished);
  CHECK_FALSE(late.is_finished);
}

}  // namespace io::real
