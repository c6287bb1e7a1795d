// sim/service/operators/editors.h: an operator who edits rows.
//
//   edit rows   looks at up to three rows, and sends their edit up to two seconds later
//
// No operator knows which values a user's service can bear. So the edit puts the values that it has seen, which would undo a write if a member
// ignored the expectation. It erases, creates and changes rows only where Simulation::operator_may_erase() and operator_may_write() allow it.
// The replay (replay.h) is its oracle.
#pragma once

#include <cstdint>
#include <memory>

#include "io/sim/decisions.h"
#include "sim/node/client/client_kind.h"
#include "sim/service/oracles/oracle.h"

namespace sim::service::inline lockstep_internal {

// Appends the client.
void draw_editor(io::sim::Decisions& decisions, Plan& plan);

class Editors final : public ClientKind {
 public:
  struct Line {
    base::Duration at{};
  };
  struct Context {
    const Plan& plan;
    const Workload& workload;
    const ServiceOracle& oracle;
  };

  explicit Editors(Context context) : context_(context), lines_(context.plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;

 private:
  const Context context_;
  ClientLines<Line> lines_;
};

}  // namespace sim::service
