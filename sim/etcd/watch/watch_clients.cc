#include "sim/etcd/watch/watch_clients.h"

#include <utility>

#include "sim/etcd/sizes/sizes.h"
#include "sim/node/client/stock_network.h"
#include "sim/oracles/progress.h"

namespace sim::etcd::inline lockstep_internal {

WatchClients::WatchClients(const Plan& plan, KvOracle& answers, Findings& findings)
    : ParsingClientKind(plan, parse_scheduled<WatchLine, parse_watch_line>),
      plan_(plan),
      answers_(answers),
      oracle_(answers.model(), plan.duration - kCaughtUpWithin, findings) {}

std::unique_ptr<io::sim::Program> WatchClients::start(io::sim::Node& node, ClientSetting setting) {
  const bool uses_json = speaks_json(plan_, setting.client);
  if (uses_json) setting.library = Library::own;
  WatcherOptions options{setting};
  options.faults_until = plan_.faults_until;
  options.window_bytes = watch_window_bytes(plan_);
  options.notify_interval = watch_notify_interval(plan_);
  options.speaks_json = uses_json;
  options.does_group_change = plan_.spares > 0;
  for (const Broken& broken : plan_.broken) {
    if (broken.ailment == Ailment::cut_off) options.cut_off.insert(broken.member);
  }
  return std::make_unique<StockProgram<Watcher>>(node, setting.library, std::move(options), lines_.of(setting.client), answers_, oracle_);
}

void WatchClients::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (!lines_.has_any()) return;
  const WatchCounts& watches = oracle_.counts();
  counts["watch_canceled"] = watches.canceled;
  counts["watch_compacted"] = watches.compacted;
  counts["watch_created"] = watches.created;
  counts["watch_events"] = watches.events;
  counts["watch_pieces"] = watches.pieces;
  counts["watch_progress"] = watches.progress;
  counts["watch_refused"] = watches.refused;
  counts["watch_streams"] = watches.streams;
}

}  // namespace sim::etcd
