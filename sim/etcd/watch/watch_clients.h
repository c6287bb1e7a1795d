// sim/etcd/watch/watch_clients.h: a run's clients that watch (watch_plan.h), and the oracle for their watch responses.
#pragma once

#include "sim/etcd/kv/kv_oracle.h"
#include "sim/etcd/watch/watch_oracle.h"
#include "sim/etcd/watch/watcher.h"
#include "sim/node/client/client_kind.h"

namespace sim::etcd::inline lockstep_internal {

class WatchClients final : public ParsingClientKind<ScheduledWatchLine> {
 public:
  // All references must outlive this object.
  WatchClients(const Plan& plan, KvOracle& answers, Findings& findings);

  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& /*entry*/, base::Duration now) override { oracle_.on_committed(now); }
  void at_end(base::Duration /*now*/) override { oracle_.at_end(); }
  std::optional<SystemUnderTest::Waiting> unanswered() const override { return oracle_.untold(); }
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  KvOracle& answers_;
  WatchOracle oracle_;
};

}  // namespace sim::etcd
