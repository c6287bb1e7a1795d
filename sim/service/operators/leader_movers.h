// sim/service/operators/leader_movers.h: an operator who transfers the leadership under load, also to a member that is down or lags.
//
//   move leader      its line
//
// Such a leader refuses proposals for up to an election timeout, and may then go on in its term. A shutdown hands over only to a member
// that is ready, and hardly a write arrives meanwhile.
#pragma once

#include <cstdint>
#include <memory>

#include "io/sim/decisions.h"
#include "sim/node/client/client_kind.h"
#include "sim/plan/plan.h"

namespace sim::service::inline lockstep_internal {

// Appends the operator, as a further client, to a quarter of the plans.
void draw_leader_mover(io::sim::Decisions& decisions, Plan& plan);

class LeaderMovers final : public ClientKind {
 public:
  struct Line {
    base::Duration at{};
  };

  // `plan` outlives it.
  explicit LeaderMovers(const Plan& plan) : plan_(plan), lines_(plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;

 private:
  const Plan& plan_;
  ClientLines<Line> lines_;
};

}  // namespace sim::service
