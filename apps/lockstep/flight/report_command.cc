// lockstep report RECORDING...
#include <cstdio>

#include "apps/lib/flight/incident/command_line.h"
#include "apps/lib/flight/incident/incident.h"
#include "apps/lib/hosting/settings/release.h"
#include "apps/lib/runs/report_data.h"
#include "apps/lib/runs/report_page.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/etcd_hooks.h"
#include "apps/lockstepd/program.h"
#include "core/base/format.h"
#include "io/real/data_directory.h"
#include "io/real/log_line.h"
#include "io/real/whole_file.h"

namespace lockstep {
namespace {

base::Result<int> report_with(const runs::Flags& flags) {
  const base::Result<std::string> to = flight::output_flag(flags);
  if (!to) return base::fail(to.error());
  const base::Result<std::vector<flight::IncidentLog>> incident_logs = flight::incident_named(lockstepd::program(), etcd_wording(), flags);
  if (!incident_logs) return base::fail(incident_logs.error());
  const flight::IncidentLog& first = incident_logs->front();
  std::string about;
  std::vector<std::string> paths;
  bool are_faithful = true;
  for (const flight::IncidentLog& one : *incident_logs) {
    about += one.recording.head.member + ", " + one.recording.path + ": " + one.played.words + "\n";
    paths.push_back(one.recording.path);
    are_faithful = are_faithful && one.played.is_faithful();
  }
  const sim::Story story = flight::story_of(*incident_logs);
  const sim::Trace no_trace;
  sim::Outcome outcome;
  const bool has_crashed = first.played.end == hosting::Played::End::recorded && first.recording.end.kind == flight::EndKind::crashed;
  outcome.verdict = {has_crashed || !first.played.is_faithful() ? sim::VerdictKind::crash : sim::VerdictKind::pass, "replay",
                     first.played.words};
  const runs::ReportInput input{"lockstep",
                                hosting::build_text(),
                                first.recording.path,
                                no_trace,
                                outcome,
                                story,
                                runs::page_assets::kGlossary,
                                about + "The page ends at " + io::real::timestamp_text({first.end}) + ".",
                                paths};
  const std::string page = runs::report_page("lockstep: recording of " + first.recording.head.member, runs::report_json(input));
  if (const base::Status written = io::real::write_file(*to, page, io::real::kFileMode); !written) return base::fail(written.error());
  base::println("{}{}: {} bytes", about, *to, page.size());
  return are_faithful ? 0 : 1;
}

}  // namespace

runs::Command report_recording_command() {
  return {.name = "report",
          .arguments = "RECORDING... -o FILE",
          .summary = "draw flight recordings as an HTML page",
          .description =
              "Replays the recordings of members of one cluster, and writes their common timeline as one HTML page. The timeline "
              "ends where the first recording ends.",
          .flags = {{"output", "FILE", "file for the HTML page", "", 'o'}, {"until", "TURN", "end after this turn of the first recording"}},
          .example = "report incident-m1 incident-m2 -o incident.html",
          .exit_codes = "0 every replay matches its recording; 1 one does not, and the page shows it up to that point; 2 any other error.",
          .run = report_with,
          .accepts = flight::is_about_recording};
}

}  // namespace lockstep
