// sim/node/checks/round.h: checks that every member serves requests in the recovery phase.
//
// Other clients switch servers when a member does not respond. This client sends the same few requests to each member that does not stay
// broken, and waits for each response. A member that knows a leader must also be able to forward the requests that only the leader handles.
//
//   round      starts when the faults end
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/clock.h"
#include "io/sim/decisions.h"
#include "sim/node/client/caller.h"
#include "sim/node/client/client_kind.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// A request that changes nothing.
struct RoundRequest {
  std::string_view path;
  std::string bytes;
  bool is_stream = false;
};

// The progress of such a client.
struct RoundProgress {
  bool is_finished = false;
  std::string waits_for;  // while it is unfinished
  std::uint64_t answers = 0;
};

class RoundClient final {
 public:
  // `requests` and `progress` must outlive the client.
  RoundClient(const io::World& world, ClientSetting setting, base::Duration faults_until, const std::vector<RoundRequest>& requests,
              RoundProgress& progress);
  void start() { world_.clock.arm(timer_, base::Instant(faults_until_)); }

 private:
  void on_timer();
  void on_call_ended(const rpc::Status& status);

  const io::World& world_;
  const ClientSetting setting_;
  const base::Duration faults_until_;
  const std::vector<RoundRequest>& requests_;
  RoundProgress& progress_;
  std::uint32_t server_ = 0;
  std::size_t question_ = 0;
  bool is_repeated_ = false;
  std::unique_ptr<Caller> caller_;  // for the current server; created by its first request
  io::Timer timer_{[this] { on_timer(); }};
};

class RoundClients final : public ClientKind {
 public:
  // `requests` are the application's. Those of the node follow them.
  RoundClients(const Plan& plan, std::vector<RoundRequest> requests);

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return client == client_; }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<SystemUnderTest::Waiting> unanswered() const override;
  void add_counts(std::map<std::string, std::uint64_t>& counts) const override;

 private:
  const Plan& plan_;
  std::vector<RoundRequest> requests_;
  std::optional<std::uint32_t> client_;
  RoundProgress progress_;
};

// Appends such a client in half of the seeds. Plans that corrupt a disk get none, because that member may rightly refuse to start.
// Requires: the membership does not change.
void draw_round(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim
