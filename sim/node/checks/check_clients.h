// sim/node/checks/check_clients.h: the client that reads the members' status, and the oracles for that and for CORRUPT alarms.
//
//   version look      reads the status of one member
//
// An application may derive from the kind, to add lines that the same client sends.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "io/sim/decisions.h"
#include "sim/node/checks/corruption_oracle.h"
#include "sim/node/checks/status_oracle.h"
#include "sim/node/client/caller.h"
#include "sim/node/client/client_kind.h"

namespace sim::inline lockstep_internal {

inline constexpr std::string_view kLookLine = "version look";

class CheckClients : public ClientKind {
 public:
  // All references must outlive this object.
  CheckClients(const Plan& plan, const AlarmLog& alarms, StatusOracle::RevisionAt revision_at, const Roster& roster, Findings& findings);

  void use(Machines& machines) final { corruption_.use(machines); }
  base::Result<bool> take(const Operation& line) final;
  bool has(std::uint32_t client) const final { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) final;
  void on_committed(const base::Entry& entry, base::Duration now) override;
  void at_end(base::Duration now) final { corruption_.at_end(now); }
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 protected:
  bool has_any() const { return lines_.has_any(); }

 private:
  class Client;

  // Returns whether the line is one of the application's own, with the same meaning as the result of take().
  virtual base::Result<bool> is_own(const std::string& /*line*/) const { return false; }
  // Sends the request of such a line.
  virtual void send_own_request(Caller& /*caller*/, const std::string& /*line*/, const std::function<void()>& /*done*/) {}
  virtual void on_status(const etcdserverpb::StatusResponse& /*status*/) {}

  const Plan& plan_;
  CorruptionOracle corruption_;
  StatusOracle statuses_;
  ClientLines<Operation> lines_;
  std::uint64_t look_count_ = 0;
};

// In half of the seeds, appends a client that only sends `version look`.
void draw_looks(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim
