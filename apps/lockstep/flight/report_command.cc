// lockstep report RECORDING...
#include <cstdio>

#include "apps/lockstep/flight/command_line.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/incident.h"
#include "apps/runs/report_data.h"
#include "apps/runs/report_page.h"
#include "io/real/log_line.h"

namespace lockstep {
namespace {

constexpr std::string_view kReportUsage =
    "lockstep report RECORDING... -o PAGE.html   the recordings of one cluster's members as one page to look at\n\n"
    "The page ends where the first recording does.\n"
    "Exit codes: 0 all were replayed as recorded; 1 one was not, and the page shows it as far as it came; 2 anything else is wrong.\n";
constexpr Flag kReportFlags[] = {
    {"output", "PAGE.html", "where the page goes", 'o'},
    {"until", "TURN", "end behind this turn of the first recording"},
};

base::Result<int> report_with(const Flags& flags) {
  const base::Result<std::string> to = output_flag(flags);
  if (!to) return base::fail(to.error());
  const base::Result<std::vector<IncidentLog>> incident_logs = incident_named(flags);
  if (!incident_logs) return base::fail(incident_logs.error());
  const IncidentLog& first = incident_logs->front();
  std::string about;
  std::vector<std::string> paths;
  bool are_faithful = true;
  for (const IncidentLog& one : *incident_logs) {
    about += one.recording.head.member + ", " + one.recording.path + ": " + one.played.words + "\n";
    paths.push_back(one.recording.path);
    are_faithful = are_faithful && one.played.is_faithful();
  }
  const sim::Story story = story_of(*incident_logs);
  const sim::Trace no_trace;
  sim::Outcome outcome;
  const bool has_crashed = first.played.end == Played::End::recorded && first.recording.end.kind == flight::EndKind::crashed;
  outcome.verdict = {has_crashed || !first.played.is_faithful() ? sim::VerdictKind::crash : sim::VerdictKind::pass, "replay",
                     first.played.words};
  const runs::ReportInput input{
      "lockstep", LOCKSTEP_BUILD, first.recording.path,         no_trace,
      outcome,    story,          runs::page_assets::kGlossary, about + "The page ends at " + io::real::timestamp_text({first.end}) + ".",
      paths};
  const std::string page = runs::report_page("lockstep: recording of " + first.recording.head.member, runs::report_json(input));
  if (const base::Status written = flight::write_file(*to, page); !written) return base::fail(written.error());
  std::printf("%s%s: %zu bytes\n", about.c_str(), to->c_str(), page.size());
  return are_faithful ? 0 : 1;
}

}  // namespace

int report_recordings(std::span<const std::string> arguments) { return run_with_flags(arguments, kReportFlags, kReportUsage, report_with); }

}  // namespace lockstep
