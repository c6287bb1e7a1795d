// sim/service/client_program.h: the process of a simulated client. It makes the calls of its lines, one at a time.
//
// While the faults last, it skips lines that are long overdue, and makes each call once. In the recovery phase it repeats a call until
// the outcome is known, unless the call may wait or is for one member.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/client.h"
#include "core/service/client/client.h"
#include "io/sim/node.h"
#include "sim/alarms.h"
#include "sim/plan/draft.h"
#include "sim/report/teller.h"
#include "sim/service/call.h"
#include "sim/service/oracle.h"
#include "sim/service/scenario.h"
#include "sim/tenant.h"

namespace sim::service {

// Lasts over all processes of one client.
struct ClientState {
  std::deque<Operation> lines;  // by time; parse_call() accepts each
  std::vector<Disturbance> disturbances;
  std::optional<Operation> current;
  std::uint32_t added_count = 0;  // of lines that the plan does not have
};

// What all clients of a run share.
struct ClientContext {
  const Plan& plan;
  const Workload& workload;
  const lockstep::detail::Definition& definition;
  ServiceOracle& oracle;
  Machines* machines = nullptr;
  OperationListener* listener = nullptr;  // null unless the run is reported
  bool has_written_after_faults = false;
};

class ClientProgram final : public io::sim::Program, private rpc::ClientCall {
 public:
  // `state` and `context` outlive it.
  ClientProgram(io::sim::Node& node, std::uint32_t number, ClientState& state, ClientContext& context);
  ~ClientProgram() override;

 private:
  base::Duration now() const { return node_.host().now().since_start(); }
  void wait();
  void begin();
  void on_message(std::string_view message) override { response_ = message; }
  void on_status(const rpc::Status& status) override;
  void end(const rpc::Status& status, const std::string& response);
  void add_line(base::Duration delay, std::string line);

  io::sim::Node& node_;
  const std::uint32_t number_;
  ClientState& state_;
  ClientContext& context_;
  Call call_;
  std::string response_;
  Alarms alarms_;
  ::service::Client client_;
  std::unique_ptr<rpc::Channel> channel_;  // of a call for one member
};

}  // namespace sim::service
