// Simulation::find_counterexample(): a workload as a rapidcheck state test.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <ostream>
#include <set>
#include <sstream>
#include <string>

#include <rapidcheck.h>
#include <rapidcheck/detail/TestListenerAdapter.h>
#include <rapidcheck/state.h>

#include "apps/lib/hosting/daemon/handlers/handler_monitor.h"
#include "apps/lib/simulation/system_watch.h"
#include "core/base/format.h"
#include "io/sim/decisions.h"
#include "lockstep/simulation.h"
#include "sim/probes.h"
#include "sim/service/model/draw.h"
#include "sim/service/model/local_run.h"
#include "sim/service/model/workload.h"

namespace lockstep::detail {

namespace {

using sim::service::LocalRun;

constexpr std::uint32_t kClientCount = 4;
constexpr std::size_t kChoiceCount = 6;
constexpr int kFullSize = 100;  // rapidcheck scales numbers by the size of the test

// Any action may follow any other, so generation needs no state. The user's model runs inside LocalRun.
struct NoState {};
using Command = rc::state::Command<NoState, LocalRun>;

// Time passes, and then a client starts an action. All numbers shrink towards zero.
class StartAction final : public Command {
 public:
  StartAction(const sim::service::Workload& workload, std::uint64_t mix) {
    io::sim::Decisions decisions(mix);
    line_ = sim::service::draw_line(workload, decisions, client_, *rc::gen::noShrink(number<std::uint32_t>()));
    for (std::size_t i = 0; i < kChoiceCount; ++i) line_.choices.push_back(*number<std::uint64_t>());
  }

  void run(const NoState& /*state*/, LocalRun& run) const override {
    run.advance(delay_, are_timers_late_);
    run.start(client_, line_);
  }
  void show(std::ostream& out) const override { out << line_.action->name; }

 private:
  template <typename T>
  static rc::Gen<T> number() {
    return rc::gen::resize(kFullSize, rc::gen::arbitrary<T>());
  }

  const std::uint32_t client_ = *rc::gen::resize(kFullSize, rc::gen::inRange(0U, kClientCount));
  const base::Duration delay_ = std::chrono::milliseconds(*rc::gen::element(0, 0, 1, 10, 100, 300, 1000, 3000, 60'000));
  const bool are_timers_late_ = *rc::gen::element(false, false, false, true);
  sim::service::Line line_;
};

}  // namespace

std::string find_counterexample(const Workload& given, int test_count) {
  rc::detail::TestParams parameters = rc::detail::configuration().testParams;
  parameters.maxSuccess = test_count;
  const std::string how_to_repeat = "To repeat this test, set RC_PARAMS=seed=" + std::to_string(parameters.seed) + "\n";
  // Tests may run on several threads at once, and a process has one monitor.
  static std::mutex monitor_mutex;
  const std::unique_lock has_monitor(monitor_mutex, std::try_to_lock);
  std::optional<hosting::HandlerMonitor> monitor;
  if (has_monitor) monitor.emplace(hosting::HandlerMonitor::Output::standard_error, how_to_repeat).start_watchdog({});
  const base::Result<sim::service::Workload> workload =
      sim::service::Workload::make(given, monitor ? &*monitor : nullptr, simulation::watch_system);
  if (!workload) return workload.error().detail;
  if (test_count < 1) return "find_counterexample() needs a test count of at least 1";
  std::string failure;  // rapidcheck keeps each failing test as the smallest so far, so the last one counts
  std::set<std::string> warnings;
  const auto property = [&] {
    const auto mix = *rc::gen::noShrink(rc::gen::resize(kFullSize, rc::gen::arbitrary<std::uint64_t>()));
    const auto command = [&workload, mix](const NoState& /*state*/) {
      return rc::gen::exec([&workload, mix] { return std::shared_ptr<const Command>(std::make_shared<StartAction>(*workload, mix)); });
    };
    const auto commands = *rc::state::gen::commands(NoState(), command);
    LocalRun run(*workload, mix % 2 == 0, mix);
    rc::state::runAll(commands, NoState(), run);
    run.finish();
    for (const auto& [name, count] : run.counts()) {
      if (name.starts_with(sim::kWarningPrefix) && warnings.insert(name).second) base::println(stderr, "{}", name);
    }
    if (run.verdict().is_failure()) {
      const std::string finding = run.verdict().oracle + ": " + run.verdict().message + "\n";
      // Shrinking may take longer than the user or the test's timeout waits.
      if (failure.empty()) base::println(stderr, "{}{}Shrinking this failure...", finding, how_to_repeat);
      failure = finding + run.history();
    }
    RC_ASSERT(!run.verdict().is_failure());
  };
  rc::detail::TestListenerAdapter silent;
  const rc::detail::TestResult result = rc::detail::checkTestable(property, rc::detail::TestMetadata(), parameters, silent);
  if (result.is<rc::detail::SuccessResult>()) return {};
  if (failure.empty()) {
    std::ostringstream message;
    rc::detail::printResultMessage(result, message);
    return message.str();
  }
  return failure + how_to_repeat;
}

}  // namespace lockstep::detail
