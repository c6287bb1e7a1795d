#include "apps/lockstep/bench/lease_report.h"

#include "apps/lockstep/bench/json.h"
#include "apps/lockstep/bench/report.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

constexpr FigureColumn<LeaseFigures> kLeaseColumns[] = {
    {"grants_per_second", &LeaseFigures::grants_per_second},
    {"server_cpu_us_per_grant", &LeaseFigures::grant_cpu},
    {"renewals_per_second", &LeaseFigures::renewals_per_second},
    {"renewal_p50_us", &LeaseFigures::renewal_p50},
    {"renewal_p99_us", &LeaseFigures::renewal_p99},
    {"server_cpu_us_per_renewal", &LeaseFigures::renewal_cpu},
    {"client_cpu_us_per_renewal", &LeaseFigures::client_cpu},
    {"first_gone_seconds", &LeaseFigures::first_gone_seconds},
    {"last_gone_seconds", &LeaseFigures::last_gone_seconds},
    {"overdue_p50_seconds", &LeaseFigures::overdue_p50_seconds},
    {"overdue_max_seconds", &LeaseFigures::overdue_max_seconds}};

constexpr double kRevocationsPerSecondMax = 1000;  // of etcd, and so of whoever is like it

}  // namespace

LeaseFigures figures_of(const LeaseResult& result) {
  LeaseFigures out;
  const Figures granted = figures_of(result.granted);
  out.grants_per_second = granted.operations_per_second;
  out.grant_cpu = granted.server_cpu;
  const Figures renewed = figures_of(result.renewed);
  out.renewals_per_second = renewed.operations_per_second;
  out.renewal_p50 = renewed.p50;
  out.renewal_p99 = renewed.p99;
  out.renewal_cpu = renewed.server_cpu;
  out.client_cpu = renewed.client_cpu;
  out.first_gone_seconds = result.first_gone_seconds;
  out.last_gone_seconds = result.last_gone_seconds;
  out.overdue_p50_seconds = in_microseconds(result.overdue.permille(500)) / 1e6;
  out.overdue_max_seconds = in_microseconds(result.overdue.max()) / 1e6;
  return out;
}

LeaseFigures medians(const std::vector<LeaseFigures>& runs) { return medians_by(kLeaseColumns, runs); }

LeaseFigures median_ratios(const std::vector<LeaseFigures>& ours, const std::vector<LeaseFigures>& theirs) {
  return median_ratios_by(kLeaseColumns, ours, theirs);
}

void LeaseReport::add(const LeaseResult& result) {
  runs.push_back(figures_of(result));
  add_errors(errors, result.errors);
}

std::string describe_leases(const LoadOptions& load) {
  std::string out = base::format(", {} leases with a TTL of {} s{}", load.key_space, load.ttl_seconds, load.with_keys ? ", each with a key" : "");
  if (load.idle) return out + ", idle";
  out += base::format("; {} clients on {} connections; {} renewals on {} streams", load.clients, connection_count(load), load.operations, load.streams);
  if (load.rate > 0) out += base::format(", {:g} per second", load.rate);
  if (load.run_out) out += base::format("; then they expire, which takes {:.0f} s at {:g} revocations per second", static_cast<double>(load.key_space) / kRevocationsPerSecondMax, kRevocationsPerSecondMax);
  return out;
}

std::string line_of(const std::string& name, const LeaseFigures& f) {
  std::string out = base::format("{:24} {:8.0f} grants/s  CPU/grant server {:6.1f} us  {:8.0f} renewals/s  p50 {:7.0f}  p99 {:7.0f} us  CPU/renewal server {:6.2f} client {:5.2f} us",
                                 name, f.grants_per_second, f.grant_cpu, f.renewals_per_second, f.renewal_p50, f.renewal_p99, f.renewal_cpu, f.client_cpu);
  if (f.last_gone_seconds > 0) {
    out += base::format("  expired: first after {:.1f}, last after {:.1f} s; overdue p50 {:.1f}  max {:.1f} s", f.first_gone_seconds, f.last_gone_seconds,
                        f.overdue_p50_seconds, f.overdue_max_seconds);
  }
  return out + "\n";
}

std::string text_of(const std::vector<LeaseReport>& targets) {
  std::string out = medians_text(targets);
  if (targets.size() == 2) {
    const LeaseFigures ratio = median_ratios(targets[0].runs, targets[1].runs);
    out += base::format("first / second, median of {} pairs: grants/s {:.2f}  renewals/s {:.2f}  p50 {:.2f}  p99 {:.2f}", targets[0].runs.size(),
                        ratio.grants_per_second, ratio.renewals_per_second, ratio.renewal_p50, ratio.renewal_p99);
    if (ratio.last_gone_seconds > 0) out += base::format("  last expiry {:.2f}", ratio.last_gone_seconds);
    out += ratio.renewal_cpu > 0 ? base::format("  server CPU/grant {:.2f}  CPU/renewal {:.2f}\n", ratio.grant_cpu, ratio.renewal_cpu) : "  server CPU not measured\n";
  }
  return out + errors_text(targets);
}

std::string json_of(const BenchOptions& options, const std::vector<LeaseReport>& targets) { return json_text(describe(options), kLeaseColumns, targets); }

}  // namespace lockstep
