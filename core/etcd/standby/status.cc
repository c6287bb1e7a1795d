#include "core/etcd/standby/status.h"

#include <nlohmann/json.hpp>

#include "core/base/text.h"
#include "core/base/utf8.h"

namespace etcd::inline lockstep_internal {
namespace {

// The most severe one. Both are empty if there is none.
struct StandbyProblem {
  std::string kind;
  std::string text;
};

StandbyProblem problem_of(const standby::Report& report) {
  if (!report.stopped().empty()) return {"stopped", base::to_valid_utf8(report.stopped())};
  if (!report.difference().empty()) return {"differs", base::to_valid_utf8(report.difference())};
  return {report.problem().empty() ? "" : "interrupted", base::to_valid_utf8(report.problem())};
}

double lag_seconds(const ServiceContext& context) { return std::chrono::duration<double>(context.standby_lag->time).count(); }

}  // namespace

std::string name_of(standby::Phase phase) { return base::lower(standby::Phase_Name(phase == standby::NONE ? standby::COPYING : phase)); }

void add_standby_families(node::MetricsText& text, const ServiceContext& context) {
  const standby::State& state = context.machine.standby().state();
  text.gauge("lockstep_standby_info", "The phase of this standby, and whether this member's client port is open.", 1,
             {{"client_port", context.config.listen_interim.empty() ? "open" : "closed"}, {"phase", name_of(state.phase())}});
  text.gauge("lockstep_standby_verified_revision", "The last revision at which the hashes of the standby and its source were equal.",
             state.report().verified_revision());
  text.gauge("lockstep_standby_verified_timestamp_seconds", "When the hashes of the standby and its source were last found equal.",
             state.report().verified_at());
  if (const StandbyProblem problem = problem_of(state.report()); !problem.kind.empty()) {
    text.gauge("lockstep_standby_problem", "Present while the standby is interrupted, differs from its source, or has stopped following.",
               1, {{"kind", problem.kind}, {"reason", problem.text}});
  }
  if (!context.standby_lag) return;
  text.gauge("lockstep_standby_lag_revisions", "Revisions that the source is known to have and the standby lacks. Only on the leader.",
             context.standby_lag->revisions);
  text.add(node::MetricsText::Kind::gauge, "lockstep_standby_lag_seconds",
           "The standby has all that its source had this long ago. Only on the leader.", lag_seconds(context));
}

nlohmann::json standby_json(const ServiceContext& context) {
  const standby::State& state = context.machine.standby().state();
  const StandbyProblem problem = problem_of(state.report());
  nlohmann::json json = {{"phase", name_of(state.phase())},
                         {"verified_revision", state.report().verified_revision()},
                         {"problem", problem.kind},
                         {"reason", problem.text}};
  if (context.standby_lag) {
    json["lag_revisions"] = context.standby_lag->revisions;
    json["lag_seconds"] = lag_seconds(context);
  }
  return json;
}

}  // namespace etcd
