// lockstep bench: servers, filled and restarted where that is fair, then the runs, then what they say.
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "apps/lockstep/bench/options.h"
#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/bench/target.h"
#include "apps/lockstep/commands.h"

namespace lockstep {

namespace {

using Targets = std::vector<std::unique_ptr<Target>>;

base::Status measure_all(const BenchOptions& options, Targets& targets) {
  for (const auto& target : targets) {
    if (base::Status ready = target->prepare(); !ready) return ready;
  }
  for (unsigned round = 0; round < options.pairs; ++round) {
    for (std::size_t i = 0; i < targets.size(); ++i) {
      // Who goes first changes: a machine that grows slower must not favour one of them.
      Target& target = *targets[round % 2 == 0 ? i : targets.size() - 1 - i];
      if (base::Status measured = target.measure(round); !measured) return measured;
      if (!options.json) std::printf("%s", target.line().c_str());
      std::fflush(stdout);
    }
  }
  return {};
}

int refused(const base::Error& error) {
  std::fprintf(stderr, "lockstep: %s\n", error.detail.c_str());
  return error.code == base::Code::not_found ? 2 : 1;
}

template <typename Report>
void print_reports(const BenchOptions& options, const std::vector<Report>& reports) {
  std::printf("%s", (options.json ? json_of(options, reports) : text_of(reports)).c_str());
}

// What is found out once of each server.
template <typename Found>
int run_once(const BenchOptions& options, Targets& targets, base::Result<Found> (Target::*find)()) {
  std::vector<Found> all;
  for (const auto& target : targets) {
    base::Result<Found> found = (*target.*find)();
    if (!found) return refused(found.error());
    all.push_back(std::move(*found));
  }
  print_reports(options, all);
  return 0;
}

template <typename Report>
int run_rounds(const BenchOptions& options, Targets& targets, Report Target::*its_report) {
  if (const base::Status done = measure_all(options, targets); !done) return refused(done.error());
  std::vector<Report> reports;
  std::uint64_t error_count = 0;
  for (const auto& target : targets) {
    reports.push_back((*target).*its_report);
    reports.back().name = target->name;
    error_count += reports.back().error_count();
  }
  print_reports(options, reports);
  return error_count == 0 ? 0 : 1;
}

base::Result<int> run_bench(const runs::Flags& flags) {
  const base::Result<BenchOptions> options = parse_bench_options(flags);
  if (!options) return base::fail(options.error());
  BenchWorld world;
  if (const base::Status secured = world.secure(options->tls); !secured) return refused(secured.error());
  world.login().use(options->user);
  Targets targets;
  for (const TargetOptions& target : options->targets) targets.push_back(std::make_unique<Target>(world, *options, target));
  // Two builds of one server are told apart by their paths.
  if (targets.size() == 2 && targets[0]->name == targets[1]->name && targets[0]->is_started_here()) {
    for (std::size_t i = 0; i < 2; ++i) targets[i]->name = options->targets[i].program;
  }
  if (!options->json) std::printf("%s\n", describe(*options).c_str());
  std::fflush(stdout);
  if (options->load.kind == LoadKind::footprint) return run_once(*options, targets, &Target::footprint);
  if (options->load.idle) return run_once(*options, targets, &Target::idle_memory);
  if (options->load.kind == LoadKind::watch) return run_rounds(*options, targets, &Target::watch_report);
  if (options->load.kind == LoadKind::lease) return run_rounds(*options, targets, &Target::lease_report);
  return run_rounds(*options, targets, &Target::report);
}

}  // namespace

runs::Command bench_command() {
  return {"bench", "LOAD", "measure throughput, latency, CPU and memory",
          "Measures a lockstepd or etcd server, or compares two. Name each server with --endpoint, --spawn or --against. "
          "docs/benchmarks.md explains the results.\n\n"
          "Loads:\n"
          "  put        writes of one key\n"
          "  range      reads of one key\n"
          "  txn        compare-and-swap updates, as Kubernetes sends them\n"
          "  mixed      reads and writes\n"
          "  watch      delivery of events to many watchers\n"
          "  lease      grants, renewals and expiry of leases\n"
          "  footprint  memory, disk space and restart time with --key-space keys",
          bench_flags(),
          "bench put --endpoint 127.0.0.1:2379 --clients 100 --value-bytes 4KiB",
          "0 success; 1 an operation or a server failed; 2 invalid command line, or a file was not found.",
          run_bench};
}

}  // namespace lockstep
