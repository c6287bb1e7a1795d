// apps/lockstep/bench/lease_report.h: the figures of leases, as text and as JSON.
#pragma once

#include <string>
#include <vector>

#include "apps/lockstep/bench/figures.h"
#include "apps/lockstep/bench/lease.h"
#include "apps/lockstep/bench/options.h"

namespace lockstep {

// Of one run, or the medians of several. Times in microseconds unless they say otherwise; 0: not measured.
struct LeaseFigures {
  double grants_per_second = 0;
  double grant_cpu = 0;  // of the server, per grant
  double renewals_per_second = 0;
  double renewal_p50 = 0;
  double renewal_p99 = 0;
  double renewal_cpu = 0;  // of the server, per renewal
  double client_cpu = 0;   // per renewal
  // When they were left to run out: since the last renewal, and beyond the TTL of each.
  double first_gone_seconds = 0;
  double last_gone_seconds = 0;
  double overdue_p50_seconds = 0;
  double overdue_max_seconds = 0;
};
LeaseFigures figures_of(const LeaseResult& result);

LeaseFigures medians(const std::vector<LeaseFigures>& runs);
LeaseFigures median_ratios(const std::vector<LeaseFigures>& ours, const std::vector<LeaseFigures>& theirs);

struct LeaseReport : TargetRuns<LeaseFigures> {
  void add(const LeaseResult& result);
  std::uint64_t error_count() const { return total(errors); }
};

// `, 100000 of 3600 s, each with a key; …`
std::string describe_leases(const LoadOptions& load);
std::string line_of(const std::string& name, const LeaseFigures& figures);
std::string text_of(const std::vector<LeaseReport>& targets);
std::string json_of(const BenchOptions& options, const std::vector<LeaseReport>& targets);

}  // namespace lockstep
