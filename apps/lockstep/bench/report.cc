#include "apps/lockstep/bench/report.h"

#include <algorithm>

#include "apps/lockstep/bench/json.h"
#include "apps/lockstep/bench/lease_report.h"
#include "apps/lockstep/bench/watch_report.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

constexpr FigureColumn<Figures> kColumns[] = {
    {"operations_per_second", &Figures::operations_per_second}, {"p50_us", &Figures::p50}, {"p90_us", &Figures::p90}, {"p99_us", &Figures::p99},
    {"p999_us", &Figures::p999}, {"max_us", &Figures::max}, {"server_cpu_us_per_operation", &Figures::server_cpu},
    {"client_cpu_us_per_operation", &Figures::client_cpu}};

struct FootprintColumn {
  const char* name;
  const char* title;
  double Footprint::*field;
};
constexpr FootprintColumn kFootprintColumns[] = {
    {"start_seconds", "start with no data, s", &Footprint::start_seconds},
    {"fill_per_second", "puts per second while filling", &Footprint::fill_per_second},
    {"anonymous_mb", "anonymous memory after filling, MB", &Footprint::anonymous_mb},
    {"disk_mb", "disk, MB", &Footprint::disk_mb},
    {"restart_seconds", "restart, s", &Footprint::restart_seconds},
    {"restart_cpu_seconds", "CPU of the restart, s", &Footprint::restart_cpu_seconds},
    {"anonymous_after_restart_mb", "anonymous memory after the restart, MB", &Footprint::anonymous_after_restart_mb}};

std::string complaints(const TargetReport& target) {
  std::string out;
  for (const auto& error : target.errors) out += base::format("{}: {} operations failed: {}\n", target.name, error.second, error.first);
  struct Count { std::uint64_t count; const char* what; };
  for (const Count& c : {Count{target.answers.found_nothing, "ranges found nothing; write the keys first with --fill"},
                         Count{target.answers.other_branch, "transactions found their key changed"},
                         Count{target.answers.malformed, "responses could not be parsed"}}) {
    if (c.count > 0) out += base::format("{}: {} of {} {}\n", target.name, c.count, target.operation_count, c.what);
  }
  return out;
}

}  // namespace

Figures figures_of(const RunResult& result) {
  Figures out;
  const auto count = static_cast<double>(std::max<std::uint64_t>(1, result.operation_count()));
  out.operations_per_second = result.seconds > 0 ? static_cast<double>(result.taken.count()) / result.seconds : 0;
  out.p50 = in_microseconds(result.taken.permille(500));
  out.p90 = in_microseconds(result.taken.permille(900));
  out.p99 = in_microseconds(result.taken.permille(990));
  out.p999 = in_microseconds(result.taken.permille(999));
  out.max = in_microseconds(result.taken.max());
  out.server_cpu = 1e6 * result.server_cpu_seconds / count;
  out.client_cpu = 1e6 * result.client_cpu_seconds / count;
  return out;
}

Figures medians(const std::vector<Figures>& runs) { return medians_by(kColumns, runs); }

Figures median_ratios(const std::vector<Figures>& ours, const std::vector<Figures>& theirs) { return median_ratios_by(kColumns, ours, theirs); }

void TargetReport::add(const RunResult& result) {
  runs.push_back(figures_of(result));
  add_errors(errors, result.errors);
  answers.found_nothing += result.answers.found_nothing;
  answers.other_branch += result.answers.other_branch;
  answers.malformed += result.answers.malformed;
  operation_count += result.operation_count();
}

std::uint64_t TargetReport::error_count() const { return answers.malformed + total(errors); }

std::string describe(const BenchOptions& options) {
  const LoadOptions& load = options.load;
  std::string out(to_text(load.kind));
  if (load.kind == LoadKind::mixed) out += base::format(" ({} % ranges)", load.read_percent);
  if (load.kind == LoadKind::range || load.kind == LoadKind::mixed) out += load.serializable ? ", serializable" : ", linearizable";
  if (load.kind == LoadKind::footprint) {
    return out + base::format(", {} keys of {} bytes, values of {} bytes", load.key_space, load.key_bytes, load.value_bytes);
  }
  if (load.kind == LoadKind::watch) return out + describe_watch(load);
  if (load.kind == LoadKind::lease) return out + describe_leases(load);
  out += base::format(", {} keys of {} bytes out of {}, values of {} bytes", load.sequential ? "sequential" : "random", load.key_bytes,
                      load.key_space, load.value_bytes);
  out += base::format("; {} client{} on {} connection{}", load.clients, load.clients == 1 ? "" : "s", connection_count(load),
                      connection_count(load) == 1 ? "" : "s");
  out += load.seconds > 0 ? base::format(", {:g} s", load.seconds) : base::format(", {} operations", load.operations);
  if (load.rate > 0) out += base::format(", {:g} operations per second", load.rate);
  return out;
}

std::string line_of(const std::string& name, const Figures& f) {
  return base::format("{:24} {:9.0f} op/s  p50 {:7.0f}  p90 {:7.0f}  p99 {:7.0f}  p99.9 {:7.0f}  max {:7.0f} us  CPU/op server {:6.1f} client {:5.1f} us\n",
                      name, f.operations_per_second, f.p50, f.p90, f.p99, f.p999, f.max, f.server_cpu, f.client_cpu);
}

std::string text_of(const std::vector<TargetReport>& targets) {
  std::string out = medians_text(targets);
  if (targets.size() == 2) {
    const Figures ratio = median_ratios(targets[0].runs, targets[1].runs);
    out += base::format("first / second, median of {} pairs: throughput {:.2f}  p50 {:.2f}  p99 {:.2f}", targets[0].runs.size(),
                        ratio.operations_per_second, ratio.p50, ratio.p99);
    out += ratio.server_cpu > 0 ? base::format("  server CPU/op {:.2f}\n", ratio.server_cpu) : "  server CPU/op not measured\n";
  }
  for (const TargetReport& target : targets) out += complaints(target);
  return out;
}

std::string json_of(const BenchOptions& options, const std::vector<TargetReport>& targets) {
  Json out{{"load", describe(options)}, {"targets", Json::array()}};
  for (const TargetReport& target : targets) {
    Json row = json_of(kColumns, target);
    row["operations"] = target.operation_count;
    row["found_nothing"] = target.answers.found_nothing;
    row["other_branch"] = target.answers.other_branch;
    row["malformed"] = target.answers.malformed;
    out["targets"].push_back(std::move(row));
  }
  if (targets.size() == 2) out["median_of_ratios"] = json_of(kColumns, median_ratios(targets[0].runs, targets[1].runs));
  return dumped(out);
}

std::string text_of(const std::vector<Footprint>& footprints) {
  std::string out = base::format("{:40}", "");
  for (const Footprint& footprint : footprints) out += base::format(" {:>20}", footprint.name);
  out += footprints.size() == 2 ? "   ratio\n" : "\n";
  for (const FootprintColumn& column : kFootprintColumns) {
    out += base::format("{:40}", column.title);
    for (const Footprint& footprint : footprints) out += base::format(" {:20.2f}", footprint.*column.field);
    if (footprints.size() == 2) {
      const double other = footprints[1].*column.field;
      out += base::format(" {:7.2f}", other > 0 ? footprints[0].*column.field / other : 0);
    }
    out += "\n";
  }
  return out;
}

std::string json_of(const BenchOptions& options, const std::vector<Footprint>& footprints) {
  Json out{{"load", describe(options)}, {"targets", Json::array()}};
  for (const Footprint& footprint : footprints) {
    Json row{{"name", footprint.name}};
    for (const FootprintColumn& column : kFootprintColumns) row[column.name] = footprint.*column.field;
    out["targets"].push_back(std::move(row));
  }
  return dumped(out);
}

std::string text_of(const std::vector<IdleMemory>& targets) {
  std::string out;
  for (const IdleMemory& target : targets) {
    out += base::format("{:24} anonymous memory {:.1f} MB before, {:.1f} MB after: {:.0f} bytes per {}\n", target.name, target.before_mb,
                        target.after_mb, target.bytes_each, target.what);
  }
  if (targets.size() == 2 && targets[1].bytes_each > 0) out += base::format("first / second: {:.2f}\n", targets[0].bytes_each / targets[1].bytes_each);
  return out;
}

std::string json_of(const BenchOptions& options, const std::vector<IdleMemory>& targets) {
  Json out{{"load", describe(options)}, {"targets", Json::array()}};
  for (const IdleMemory& target : targets) {
    out["targets"].push_back({{"name", target.name},
                              {"before_mb", target.before_mb},
                              {"after_mb", target.after_mb},
                              {"bytes_per_" + target.what, target.bytes_each}});
  }
  return dumped(out);
}

}  // namespace lockstep
