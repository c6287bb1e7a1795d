#include "apps/lockstep/bench/target.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "apps/lockstep/bench/lease.h"
#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/bench/watch.h"

namespace lockstep {

namespace {

constexpr std::chrono::seconds kStartTimeout(120);  // a large store is read first
constexpr std::chrono::seconds kRestTime(3);        // what is still being written out comes to rest
constexpr unsigned kFillClients = 100;
constexpr unsigned kFillConnections = 10;
// Numbers of operations that no measured run comes to.
constexpr std::uint64_t kWarmUpNumber = std::uint64_t{1} << 62U;
// Numbers of puts of watch have 16 digits, and a round has two runs.
constexpr std::uint64_t kWatchRunNumbers = 1000000000000;
constexpr std::uint64_t kWatchWarmUpNumber = 9000 * kWatchRunNumbers;

double megabytes(double bytes) { return bytes / 1e6; }

struct MemoryLook final : IdleProbe {
  explicit MemoryLook(const ServerProcess& of) : process(of) {}
  void on_before() override { before = static_cast<double>(process.anonymous_bytes().value_or(0)); }
  void on_after() override { after = static_cast<double>(process.anonymous_bytes().value_or(0)); }

  const ServerProcess& process;
  double before = 0;  // bytes
  double after = 0;
};

template <typename T>
base::Status status_of(const base::Result<T>& result) {
  return result ? base::Status() : base::fail(result.error());
}

}  // namespace

Target::Target(BenchWorld& world, const BenchOptions& options, const TargetOptions& target)
    : world_(world), options_(options), load_(options.load), address_(target.address), pid_(target.pid) {
  if (!target.program.empty()) process_ = std::make_unique<ServerProcess>(target.program, options.is_secure);
  name = process_ != nullptr ? target.program.substr(target.program.rfind('/') + 1) : to_text(target.address);
}

// --- the server -----------------------------------------------------------------------------------------

// Waits until it answers a linearizable read.
base::Status Target::start() {
  if (process_ != nullptr) {
    if (base::Status started = process_->start(); !started) return started;
    address_ = process_->client_address();
    pid_ = process_->pid();
  }
  LoadOptions probe;
  probe.kind = LoadKind::range;
  Load read(probe);
  const auto begin = std::chrono::steady_clock::now();
  for (;;) {
    const base::Result<RunResult> answer = run_load(world_, read, {.address = address_, .operations = 1});
    if (answer && answer->error_count() == 0) return {};
    if (world_.is_interrupted()) return base::fail(base::Code::unavailable, "interrupted");
    const std::string why = answer ? answer->errors.begin()->first : answer.error().detail;
    if (process_ == nullptr) return base::fail(base::Code::unavailable, to_text(address_) + " is not serving requests: " + why);
    if (!process_->is_running()) return base::fail(base::Code::unavailable, name + " has exited; its last output was:\n" + process_->last_words());
    if (std::chrono::steady_clock::now() - begin > kStartTimeout) return base::fail(base::Code::unavailable, name + " is not serving requests: " + why);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

base::Status Target::restart() {
  process_->stop();
  return start();
}

// Writes every key.
base::Result<RunResult> Target::fill() {
  RunPlan plan{.address = address_, .pid = pid_};
  plan.clients = kFillClients;
  plan.connections = kFillConnections;
  plan.operations = options_.load.key_space;
  plan.each_key = load_.fill_kind();
  runs::ProgressLine progress("filling " + name, "keys", !options_.json);
  plan.progress = &progress;
  base::Result<RunResult> filled = run_load(world_, load_, plan);
  if (filled && filled->error_count() > 0) return base::fail(base::Code::unavailable, name + " cannot be filled: " + filled->errors.begin()->first);
  return filled;
}

base::Status Target::prepare() {
  if (base::Status started = start(); !started) return started;
  const LoadKind kind = options_.load.kind;
  const bool reads = kind != LoadKind::put && kind != LoadKind::watch && kind != LoadKind::lease;
  if (options_.fill || (reads && is_started_here())) {
    if (const base::Result<RunResult> filled = fill(); !filled) return base::fail(filled.error());
    // etcd reads slowly after a burst of writes, until it is restarted: comparing with that would flatter whoever is compared.
    if (reads && is_started_here()) {
      if (base::Status restarted = restart(); !restarted) return restarted;
    }
  }
  return warm_up();
}

base::Status Target::warm_up() {
  if (options_.load.kind == LoadKind::watch) {
    WatchPlan plan = watch_plan(0);
    plan.puts = 100;
    plan.slow_streams = 0;
    plan.behind = 0;
    plan.rate = 0;
    plan.first_number = kWatchWarmUpNumber;
    return status_of(run_watch(world_, plan));
  }
  if (options_.load.kind == LoadKind::lease) {
    LoadOptions few = options_.load;
    few.key_space = std::min(few.key_space, 20 * std::uint64_t{few.clients});
    Load load(few);
    LeasePlan plan = lease_plan();
    plan.renewals = few.key_space;
    plan.rate = 0;
    plan.run_out = false;
    return status_of(run_leases(world_, load, plan));
  }
  RunPlan plan = run_plan(0);
  plan.operations = 20 * std::uint64_t{plan.clients};
  plan.seconds = 0;
  plan.rate = 0;
  plan.first_number = kWarmUpNumber;
  return status_of(run_load(world_, load_, plan));
}

// --- loads ------------------------------------------------------------------------------------------------

base::Status Target::measure(unsigned round) {
  switch (options_.load.kind) {
    case LoadKind::watch: return measure_watch(round);
    case LoadKind::lease: return measure_leases();
    case LoadKind::put:
    case LoadKind::range:
    case LoadKind::txn:
    case LoadKind::mixed:
    case LoadKind::footprint: return measure_load(round);
  }
  return {};
}

std::string Target::line() const {
  if (options_.load.kind == LoadKind::watch) return line_of(name, watch_report.runs.back());
  if (options_.load.kind == LoadKind::lease) return line_of(name, lease_report.runs.back());
  return line_of(name, report.runs.back());
}

RunPlan Target::run_plan(unsigned round) const {
  RunPlan plan{.address = address_, .pid = pid_};
  plan.clients = options_.load.clients;
  plan.connections = connection_count(options_.load);
  plan.operations = options_.load.seconds > 0 ? 0 : options_.load.operations;
  plan.seconds = options_.load.seconds;
  plan.rate = options_.load.rate;
  // Each round goes on where the one before ended; by time, at a place that none comes to.
  plan.first_number = plan.operations > 0 ? round * plan.operations : std::uint64_t{round} << 40U;
  return plan;
}

base::Status Target::measure_load(unsigned round) {
  const base::Result<RunResult> run = run_load(world_, load_, run_plan(round));
  if (run) report.add(*run);
  return status_of(run);
}

WatchPlan Target::watch_plan(unsigned round) const {
  const LoadOptions& load = options_.load;
  WatchPlan plan{.address = address_, .pid = pid_};
  plan.watchers = load.watchers;
  plan.streams = load.streams;
  plan.connections = connection_count(load);
  plan.outstanding = load.clients;
  plan.puts = load.operations;
  plan.rate = load.rate;
  plan.until_told = load.until_told;
  plan.slow_streams = load.slow_streams;
  plan.behind = load.behind;
  plan.first_number = 2 * std::uint64_t{round} * kWatchRunNumbers;
  plan.key_bytes = load.key_bytes;
  plan.value_bytes = load.value_bytes;
  plan.key_space = load.key_space;
  return plan;
}

// Slow and late watchers are for comparing: a run without them comes before the run with them.
base::Status Target::measure_watch(unsigned round) {
  const WatchPlan plan = watch_plan(round);
  WatchPlan without = plan;
  without.slow_streams = 0;
  without.behind = 0;
  without.first_number += kWatchRunNumbers;
  std::optional<WatchResult> usual;
  if (plan.slow_streams > 0 || plan.behind > 0) {
    base::Result<WatchResult> run = run_watch(world_, without);
    if (!run) return base::fail(run.error());
    usual = std::move(*run);
  }
  const base::Result<WatchResult> run = run_watch(world_, plan);
  if (run) watch_report.add(*run, usual);
  return status_of(run);
}

LeasePlan Target::lease_plan() const {
  const LoadOptions& load = options_.load;
  LeasePlan plan{.address = address_, .pid = pid_};
  plan.clients = load.clients;
  plan.connections = connection_count(load);
  plan.streams = load.streams;
  plan.renewals = load.operations;
  plan.rate = load.rate;
  plan.with_keys = load.with_keys;
  plan.run_out = load.run_out;
  return plan;
}

base::Status Target::measure_leases() {
  const base::Result<LeaseResult> run = run_leases(world_, load_, lease_plan());
  if (run) lease_report.add(*run);
  return status_of(run);
}

// --- memory, disk and starting ----------------------------------------------------------------------------

base::Result<IdleMemory> Target::idle_memory() {
  if (const base::Status started = start(); !started) return base::fail(started.error());
  MemoryLook look(*process_);
  const bool is_watch = options_.load.kind == LoadKind::watch;
  if (const base::Status done = is_watch ? look_at_watchers(look) : look_at_leases(look); !done) return base::fail(done.error());
  process_->stop();
  const auto count = static_cast<double>(is_watch ? options_.load.watchers : options_.load.key_space);
  return IdleMemory{name, is_watch ? "watcher" : "lease", megabytes(look.before), megabytes(look.after), (look.after - look.before) / count};
}

base::Status Target::look_at_watchers(IdleProbe& look) {
  WatchPlan plan = watch_plan(0);
  plan.puts = 1;
  plan.rate = 0;
  const base::Result<WatchResult> run = run_idle_watch(world_, plan, look);
  if (run && !run->errors.empty()) return base::fail(base::Code::unavailable, name + ": " + run->errors.begin()->first);
  return status_of(run);
}

base::Status Target::look_at_leases(IdleProbe& look) {
  std::this_thread::sleep_for(kRestTime);
  look.on_before();
  const base::Result<RunResult> granted = grant_leases(world_, load_, lease_plan());
  std::this_thread::sleep_for(kRestTime);
  look.on_after();
  return status_of(granted);
}

// Everything from nothing to a restart with every key.
base::Result<Footprint> Target::footprint() {
  Footprint out;
  out.name = name;
  auto begin = std::chrono::steady_clock::now();
  if (const base::Status started = start(); !started) return base::fail(started.error());
  out.start_seconds = seconds_since(begin);
  const base::Result<RunResult> filled = fill();
  if (!filled) return base::fail(filled.error());
  out.fill_per_second = static_cast<double>(filled->taken.count()) / filled->seconds;
  std::this_thread::sleep_for(kRestTime);
  out.anonymous_mb = megabytes(static_cast<double>(process_->anonymous_bytes().value_or(0)));
  out.disk_mb = megabytes(static_cast<double>(process_->disk_bytes()));
  process_->stop();
  begin = std::chrono::steady_clock::now();
  if (const base::Status started = start(); !started) return base::fail(started.error());
  out.restart_seconds = seconds_since(begin);
  out.restart_cpu_seconds = process_cpu_seconds(pid_).value_or(0);
  out.anonymous_after_restart_mb = megabytes(static_cast<double>(process_->anonymous_bytes().value_or(0)));
  process_->stop();
  return out;
}

}  // namespace lockstep
