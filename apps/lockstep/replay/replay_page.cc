#include "apps/lockstep/replay/replay_page.h"

#include "apps/lib/hosting/settings/release.h"
#include "apps/lib/runs/commands.h"
#include "apps/lib/runs/report_data.h"
#include "apps/lib/runs/report_page.h"
#include "io/real/whole_file.h"

namespace lockstep {
namespace {

sim::VerdictKind verdict_of(StartEnd end) {
  if (end == StartEnd::crashes) return sim::VerdictKind::crash;
  const bool is_refusal = end == StartEnd::refuses || end == StartEnd::removed;
  return is_refusal ? sim::VerdictKind::refused : sim::VerdictKind::pass;
}

}  // namespace

base::Result<std::size_t> write_replay_page(const Replay& replay, const std::string& path) {
  // The report needs a trace, but this run had no plan, so make a minimal one.
  sim::Trace trace;
  trace.plan.scenario = "start";
  trace.plan.members = 1;
  trace.plan.clients = 0;
  trace.plan.duration = replay.start.simulated;
  trace.digest = replay.start.digest;
  sim::Outcome outcome;
  outcome.verdict = {verdict_of(replay.start.end), "start", answer_of(replay)};
  outcome.digest = replay.start.digest;
  outcome.turns = replay.start.turns;
  const runs::ReportInput input{"lockstep",         hosting::build_text(),        replay.directory, trace, outcome,
                                replay.start.story, runs::page_assets::kGlossary, text_of(replay)};
  const std::string page = runs::report_page("lockstep: start of the member in " + replay.directory, runs::report_json(input));
  if (const base::Status written = io::real::write_file(path, page); !written) return base::fail(written.error());
  return page.size();
}

}  // namespace lockstep
