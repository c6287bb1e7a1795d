#include "apps/lockstep/flight/command_line.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "apps/flight/recording_directory.h"
#include "apps/lockstep/flight/incident.h"
#include "apps/runs/arguments.h"

namespace lockstep {

int run_with_flags(std::span<const std::string> arguments, std::span<const Flag> known, std::string_view usage,
                   const std::function<base::Result<int>(const Flags&)>& perform) {
  const base::Result<Flags> flags = Flags::parse({arguments.begin(), arguments.end()}, known);
  if (flags && flags->has("help")) {
    std::printf("%s\n%s", std::string(usage).c_str(), help_of(known).c_str());
    return 0;
  }
  const base::Result<int> code = flags ? perform(*flags) : base::fail(base::Code::invalid, flags.error().detail + " (see --help)");
  if (code) return *code;
  std::fprintf(stderr, "lockstep: %s\n", code.error().detail.c_str());
  return 2;
}

std::string shelf_at(const std::string& path) {
  const std::filesystem::path shelf = std::filesystem::path(path) / flight::kShelfName;
  std::error_code ignored;
  return std::filesystem::is_directory(shelf, ignored) ? shelf.string() : path;
}

base::Result<std::vector<flight::Recording>> recordings_named(const Flags& flags) {
  if (flags.words().empty()) return base::fail(base::Code::invalid, "name a recording (see --help)");
  std::vector<flight::Recording> all;
  for (const std::string& word : flags.words()) {
    if (::access(word.c_str(), R_OK) != 0) return flight::system_failure(word);
    const std::string path = flight::is_recording(word) ? word : shelf_at(word) + flight::kCurrent;
    if (!flight::is_recording(path)) {
      return base::fail(base::Code::not_found,
                        word +
                            " is no recording, and has no current one. A member records with --flight-recorder-bytes, "
                            "and `lockstep flight list DATA-DIR` names its recordings");
    }
    base::Result<flight::Recording> one = flight::open_recording(path);
    if (!one) return base::fail(one.error());
    all.push_back(std::move(*one));
  }
  return all;
}

base::Result<flight::Recording> recording_named(const Flags& flags) {
  if (flags.words().size() > 1) return base::fail(base::Code::invalid, "one recording at a time (see --help)");
  base::Result<std::vector<flight::Recording>> all = recordings_named(flags);
  if (!all) return base::fail(all.error());
  return std::move(all->front());
}

base::Result<std::vector<IncidentLog>> incident_named(const Flags& flags) {
  const base::Result<std::vector<flight::Recording>> recordings = recordings_named(flags);
  const base::Result<std::uint64_t> until = positive_flag(flags, "until");
  if (!recordings || !until) return base::fail(recordings ? until.error() : recordings.error());
  base::Result<std::vector<IncidentLog>> incident_logs = incident_logs_of(*recordings, *until);
  if (incident_logs) align_clocks(*incident_logs);
  return incident_logs;
}

base::Result<std::uint64_t> positive_flag(const Flags& flags, std::string_view name) {
  std::uint64_t number = 0;
  if (flags.has(name) && (!runs::parse_number(flags.text(name), number) || number == 0)) {
    return base::fail(base::Code::invalid, "--" + std::string(name) + " takes a number, from 1 on");
  }
  return number;
}

base::Result<std::string> output_flag(const Flags& flags) {
  if (flags.text("output").empty()) return base::fail(base::Code::invalid, "say with -o where the result goes");
  return flags.text("output");
}

}  // namespace lockstep
