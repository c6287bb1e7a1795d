#include "apps/lockstep/bench/watch_report.h"

#include <algorithm>

#include "apps/lockstep/bench/json.h"
#include "apps/lockstep/bench/report.h"
#include "core/base/format.h"

namespace lockstep {

namespace {

constexpr FigureColumn<WatchFigures> kWatchColumns[] = {
    {"deliveries_per_second", &WatchFigures::deliveries_per_second},
    {"events_per_message", &WatchFigures::events_per_message},
    {"told_p50_us", &WatchFigures::told_p50},
    {"told_p99_us", &WatchFigures::told_p99},
    {"put_p50_us", &WatchFigures::put_p50},
    {"put_p99_us", &WatchFigures::put_p99},
    {"server_cpu_us_per_delivery", &WatchFigures::server_cpu},
    {"server_cpu_us_per_put", &WatchFigures::server_cpu_per_put},
    {"client_cpu_us_per_delivery", &WatchFigures::client_cpu},
    {"catch_up_seconds", &WatchFigures::catch_up_seconds},
    {"told_p99_us_without", &WatchFigures::told_p99_usual},
    {"put_p99_us_without", &WatchFigures::put_p99_usual}};

double share(double part, std::uint64_t count) { return part / static_cast<double>(std::max<std::uint64_t>(1, count)); }

}  // namespace

WatchFigures figures_of(const WatchResult& result, const std::optional<WatchResult>& usual) {
  WatchFigures out;
  out.deliveries_per_second = result.seconds > 0 ? static_cast<double>(result.deliveries) / result.seconds : 0;
  out.events_per_message = share(static_cast<double>(result.deliveries), result.messages);
  out.told_p50 = in_microseconds(result.told.permille(500));
  out.told_p99 = in_microseconds(result.told.permille(990));
  out.put_p50 = in_microseconds(result.answered.permille(500));
  out.put_p99 = in_microseconds(result.answered.permille(990));
  out.server_cpu = share(1e6 * result.server_cpu_seconds, result.deliveries);
  out.server_cpu_per_put = share(1e6 * result.server_cpu_seconds, result.puts);
  out.client_cpu = share(1e6 * result.client_cpu_seconds, result.deliveries);
  out.catch_up_seconds = result.catch_up_seconds;
  if (!usual) return out;
  out.told_p99_usual = in_microseconds(usual->told.permille(990));
  out.put_p99_usual = in_microseconds(usual->answered.permille(990));
  return out;
}

WatchFigures medians(const std::vector<WatchFigures>& runs) { return medians_by(kWatchColumns, runs); }

WatchFigures median_ratios(const std::vector<WatchFigures>& ours, const std::vector<WatchFigures>& theirs) {
  return median_ratios_by(kWatchColumns, ours, theirs);
}

void WatchReport::add(const WatchResult& result, const std::optional<WatchResult>& usual) {
  runs.push_back(figures_of(result, usual));
  add_errors(errors, result.errors);
  if (usual) add_errors(errors, usual->errors);
}

std::string describe_watch(const LoadOptions& load) {
  std::string out = base::format(", {} watchers on {} streams on {} connection{}", load.watchers, load.streams, connection_count(load),
                                 connection_count(load) == 1 ? "" : "s");
  if (load.idle) return out + ", idle";
  if (load.slow_streams > 0) out += base::format(", {} streams that read nothing", load.slow_streams);
  if (load.behind > 0) out += base::format(", one watcher {} puts behind", load.behind);
  out += base::format("; {} puts of {} bytes, {} outstanding", load.operations, load.value_bytes, load.clients);
  if (load.until_told) out += " until all watchers receive them";
  if (load.rate > 0) out += base::format(", {:g} per second", load.rate);
  return out;
}

std::string line_of(const std::string& name, const WatchFigures& f) {
  std::string out = base::format("{:24} {:9.0f} deliveries/s  delivery p50 {:7.0f}  p99 {:7.0f}  put p50 {:6.0f}  p99 {:7.0f} us  events/message {:.1f}"
                                 "  CPU/delivery server {:6.2f} client {:5.2f}  CPU/put server {:7.1f} us", name, f.deliveries_per_second, f.told_p50,
                                 f.told_p99, f.put_p50, f.put_p99, f.events_per_message, f.server_cpu, f.client_cpu, f.server_cpu_per_put);
  if (f.put_p99_usual > 0) out += base::format("  baseline: delivery p99 {:.0f}  put p99 {:.0f} us", f.told_p99_usual, f.put_p99_usual);
  if (f.catch_up_seconds > 0) out += base::format("  caught up in {:.3f} s", f.catch_up_seconds);
  return out + "\n";
}

std::string text_of(const std::vector<WatchReport>& targets) {
  std::string out = medians_text(targets);
  if (targets.size() == 2) {
    const WatchFigures ratio = median_ratios(targets[0].runs, targets[1].runs);
    out += base::format("first / second, median of {} pairs: deliveries {:.2f}  delivery p50 {:.2f}  p99 {:.2f}  put p99 {:.2f}", targets[0].runs.size(),
                        ratio.deliveries_per_second, ratio.told_p50, ratio.told_p99, ratio.put_p99);
    if (ratio.catch_up_seconds > 0) out += base::format("  catch-up {:.2f}", ratio.catch_up_seconds);
    out += ratio.server_cpu > 0 ? base::format("  server CPU/delivery {:.2f}\n", ratio.server_cpu) : "  server CPU not measured\n";
  }
  return out + errors_text(targets);
}

std::string json_of(const BenchOptions& options, const std::vector<WatchReport>& targets) { return json_text(describe(options), kWatchColumns, targets); }

}  // namespace lockstep
