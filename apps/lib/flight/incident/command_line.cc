#include "apps/lib/flight/incident/command_line.h"

#include <algorithm>

#include "apps/lib/flight/incident/incident.h"

namespace flight::inline lockstep_internal {

bool is_about_recording(std::span<const std::string> arguments) {
  return std::ranges::any_of(arguments, [](const std::string& word) {
    return is_recording(word) || word.starts_with("--find") || word.starts_with("--gdb") || word.starts_with("--trap");
  });
}

base::Result<std::vector<IncidentLog>> incident_named(const hosting::Program& daemon, const Wording& wording, const runs::Flags& flags) {
  const base::Result<std::vector<Recording>> recordings = hosting::recordings_named(flags);
  const base::Result<std::uint64_t> until = hosting::positive_flag(flags, "until");
  if (!recordings || !until) return base::fail(recordings ? until.error() : recordings.error());
  base::Result<std::vector<IncidentLog>> incident_logs = incident_logs_of(daemon, wording, *recordings, *until);
  if (incident_logs) align_clocks(*incident_logs);
  return incident_logs;
}

base::Result<std::string> output_flag(const runs::Flags& flags) {
  if (flags.text("output").empty()) return base::fail(base::Code::invalid, "name the output with -o");
  return flags.text("output");
}

}  // namespace flight
