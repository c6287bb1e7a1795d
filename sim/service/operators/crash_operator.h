// sim/service/operators/crash_operator.h: the client that arms the bugs of handlers (handler_bugs.h), and acts as the cluster's operator.
//
//   crash KIND     arms a bug: `entry`, `timer`, `handler`, `members`, `read`, `tick`, `memory`, `read-memory`, `kills`,
//                  `repeated-kills`, `hook` or `fill`
//   throw KIND     lets handlers throw (exceptions.h): `once`, `always` or `calls`
//   manual alarm   raises the CORRUPT alarm by hand, and disarms it ten seconds later
//
// After a delay, which may be none, the operator enables handlers and retries their work, with or without a fix, or rolls a fix out.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/service/crash/crashes.pb.h"
#include "io/sim/decisions.h"
#include "sim/node/client/client_kind.h"
#include "sim/service/operators/handler_bugs.h"

namespace sim::service::inline lockstep_internal {

// The request that the members' list advises for a disabled handler or for failed work. `draw` chooses between a retry and a discard.
struct Remedy {
  std::string path;
  std::string request;
};
std::optional<Remedy> remedy_for(const lockstep::ListCrashesResponse& list, std::uint64_t draw);

bool has_crash_lines(const Plan& plan);
// Appends the client.
void draw_crash_operator(io::sim::Decisions& decisions, Plan& plan);

class CrashOperators final : public ClientKind {
 public:
  struct Line {
    base::Duration at{};
    std::optional<BugKind> kind;  // nullopt: the alarm
  };
  struct Context {
    const Plan& plan;
    HandlerBugs& bugs;
    CrashOracle& crashes;
    ServiceOracle& oracle;
  };

  explicit CrashOperators(Context context) : context_(context), lines_(context.plan.clients) {}

  base::Result<bool> take(const Operation& line) override;
  bool has(std::uint32_t client) const override { return lines_.has(client); }
  std::unique_ptr<io::sim::Program> start(io::sim::Node& node, ClientSetting setting) override;
  std::optional<SystemUnderTest::Waiting> unanswered() const override;

 private:
  const Context context_;
  ClientLines<Line> lines_;
};

}  // namespace sim::service
