#include "apps/runs/guided_batch.h"

#include <algorithm>
#include <chrono>

namespace runs {

namespace {

class RoundListener final : public ReportListener {
 public:
  RoundListener(sim::Guided& guided, ReportListener& next) : guided_(guided), next_(next) {}
  bool wants_more() const { return wants_more_; }

  bool on_report(const RunReport& report) override {
    guided_.on_outcome(report.seed, report.outcome);
    wants_more_ = next_.on_report(report) && wants_more_;
    return wants_more_;
  }

 private:
  sim::Guided& guided_;
  ReportListener& next_;
  bool wants_more_ = true;
};

}  // namespace

void run_guided_batch(sim::Guided& guided, const BatchOptions& options, ReportListener& listener) {
  const auto begin = std::chrono::steady_clock::now();
  RoundListener rounds(guided, listener);
  for (BatchOptions round = options; rounds.wants_more(); round.first_seed = round.last_seed + 1) {
    if (options.seconds_max > 0) {
      round.seconds_max = options.seconds_max - std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
      if (round.seconds_max <= 0) return;
    }
    round.last_seed = round.first_seed + std::min(sim::Guided::kRoundSeeds - 1, options.last_seed - round.first_seed);
    guided.begin_round(round.first_seed, round.last_seed - round.first_seed + 1);
    run_batch(guided, round, rounds);
    if (round.last_seed == options.last_seed) return;
  }
}

}  // namespace runs
