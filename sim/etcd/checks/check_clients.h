// sim/etcd/checks/check_clients.h: the client that sends cluster version requests (version_plan.h), with its oracles.
//
// The oracles also check the members' CORRUPT alarms, in every run.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/etcd/checks/check_oracle.h"
#include "sim/etcd/checks/status_oracle.h"
#include "sim/etcd/client/client_kind.h"
#include "sim/etcd/lease/caller.h"

namespace sim::etcd {

struct ScheduledVersionLine {
  std::uint32_t number = 0;
  base::Duration at{};
  VersionLine line;
};

// Sends one request at a time, each at its scheduled time or when the previous one has finished.
class VersionClient final : private io::Timer {
 public:
  VersionClient(const io::World& world, ClientSetting setting, base::Duration faults_until, std::vector<ScheduledVersionLine> lines,
                CheckOracle& oracle, StatusOracle& statuses);
  ~VersionClient() { world_.clock.disarm(*this); }
  void start() { go_on(); }

 private:
  void on_timer() override;
  void go_on();

  const io::World& world_;
  CheckOracle& oracle_;
  StatusOracle& statuses_;
  std::deque<ScheduledVersionLine> lines_;
  Caller caller_;
};

class CheckClients final : public ClientKind {
 public:
  CheckClients(const Plan& plan, const KvOracle& log, const Roster& roster, Findings& findings)
      : plan_(plan), oracle_(plan, roster, findings), statuses_(log, roster, findings), lines_(plan.clients) {}
  void use(const Machines& machines) { oracle_.use(machines); }

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  void on_committed(const base::Entry& entry, base::Duration now) override {
    oracle_.on_committed(entry, now);
    statuses_.on_committed(entry);
  }
  void at_end(base::Duration now) override { oracle_.at_end(now); }
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  CheckOracle oracle_;
  StatusOracle statuses_;
  ClientLines<ScheduledVersionLine> lines_;
};

}  // namespace sim::etcd
