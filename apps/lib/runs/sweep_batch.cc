#include "apps/lib/runs/sweep_batch.h"

#include <algorithm>
#include <chrono>

namespace runs::inline lockstep_internal {

namespace {

class RoundListener final : public ReportListener {
 public:
  RoundListener(sim::Sweep& sweep, ReportListener& next) : sweep_(sweep), next_(next) {}
  bool wants_more() const { return wants_more_; }

  Next on_report(const RunReport& report) override {
    sweep_.on_outcome(report.seed, report.outcome);
    const Next next = next_.on_report(report);
    wants_more_ = wants_more_ && next == Next::go_on;
    return next;
  }

 private:
  sim::Sweep& sweep_;
  ReportListener& next_;
  bool wants_more_ = true;
};

}  // namespace

void run_sweep_batch(sim::Sweep& sweep, const BatchOptions& options, bool until_complete, ReportListener& listener) {
  const auto begin = std::chrono::steady_clock::now();
  RoundListener rounds(sweep, listener);
  for (BatchOptions round = options; rounds.wants_more(); round.first_seed = round.last_seed + 1) {
    if (options.seconds_max > 0) {
      round.seconds_max = options.seconds_max - std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
      if (round.seconds_max <= 0) return;
    }
    round.last_seed = round.first_seed + std::min(sim::Sweep::kRoundSeeds - 1, options.last_seed - round.first_seed);
    sweep.begin_round(round.first_seed, round.last_seed - round.first_seed + 1);
    run_batch(sweep, round, rounds);
    const bool has_learned = round.first_seed > options.first_seed;
    if (round.last_seed == options.last_seed || (until_complete && has_learned && sweep.remaining() == 0)) return;
  }
}

}  // namespace runs
