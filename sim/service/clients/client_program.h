// sim/service/clients/client_program.h: the process of a simulated client. It runs the actions of its lines, one at a time.
//
// While the faults last, it skips lines that are long overdue. In the recovery phase a call in a session has no deadline unless it may
// wait, and the client repeats a line whose call had an unknown outcome nevertheless. So the run fails if the cluster does not respond.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/rpc/client.h"
#include "core/service/client/client.h"
#include "io/sim/node.h"
#include "sim/alarms.h"
#include "sim/node/client/stock_network.h"
#include "sim/plan/draft.h"
#include "sim/service/clients/client_streams.h"
#include "sim/service/model/action_run.h"
#include "sim/service/oracles/oracle.h"
#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

// Lasts over all processes of one client.
struct ClientState {
  std::deque<Operation> lines;  // by time; parse_line() accepts each
  std::vector<Disturbance> disturbances;
  std::optional<OperationName> current;  // the newest call of the line that is running
  std::uint32_t added_count = 0;         // counts the call numbers that the plan does not have
  ClientMemory memory;
  std::uint64_t key_count = 0;
  Call last_with_key = {};  // without a key once a second request has used that
};

// What all clients of a run share.
struct ClientContext {
  const Plan& plan;
  const Workload& workload;
  ServiceOracle& oracle;
  Findings& findings;
  Machines* machines = nullptr;
  OperationListener* listener = nullptr;  // null unless the run is reported
  bool has_written_after_faults = false;
  std::map<std::uint32_t, std::uint32_t> versions = {};  // the version of the last process on each machine
};

class ClientProgram final : public io::sim::Program, private rpc::ClientCall {
 public:
  // `state` and `context` outlive it.
  ClientProgram(io::sim::Node& node, std::uint32_t number, Library library, ClientState& state, ClientContext& context);
  ~ClientProgram() override;

 private:
  base::Duration now() const { return node_.host().now().since_start(); }
  void wait_for_line();
  void begin_line();
  void run_next_step();
  void send(const std::string& path, const std::string& request, const std::string& text);
  bool may_send_key();
  void draw_key();
  void draw_local_call();
  void read_stream(const std::string& text);
  void on_message(std::string_view message) override { response_ = message; }
  void on_metadata(std::string_view name, std::string_view value) override { client_.on_metadata(name, value); }
  void on_status(const rpc::Status& status) override;
  void end_call(const rpc::Status& status, const std::string& response);
  std::uint32_t new_number() { return kFirstAddedNumber + state_.added_count++; }

  static constexpr std::uint32_t kFirstAddedNumber = 1'000'000;  // no plan has such numbers

  io::sim::Node& node_;
  const std::uint32_t number_;
  ClientState& state_;
  ClientContext& context_;
  Operation line_;
  std::optional<ActionRun> run_;  // none for a no-op
  Call call_;
  std::string response_;
  Alarms alarms_;
  StockNetwork network_;
  const io::World world_;
  ::service::Client client_;
  ClientStreams streams_;
  std::unique_ptr<rpc::Channel> channel_;  // the channel for a call to one member
};

}  // namespace sim::service
