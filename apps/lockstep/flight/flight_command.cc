// lockstep flight list, save and export
#include <cstdio>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "apps/flight/recording_directory.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/flight/command_line.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/copies.h"
#include "io/real/log_line.h"

namespace lockstep {
namespace {

constexpr std::string_view kFlightUsage =
    "lockstep flight list DATA-DIR [--json]                    the recordings of a member, and how each ended\n"
    "lockstep flight save RECORDING -o DIR                     a copy that outlives the next start; the member may be running\n"
    "lockstep flight export RECORDING -o DIR [--keep-values]   a copy to pass on: fillers stand for values, tokens and password hashes\n"
    "lockstep replay RECORDING [--until TURN] [--log] [--find TEXT] [--gdb TURN] [--trap TURN] [--json]\n"
    "lockstep report RECORDING... -o PAGE.html [--until TURN]\n"
    "lockstep stage RECORDING... -o TRACE [--until TURN] [--seeds N]\n\n"
    "lockstepd records with --flight-recorder-bytes. For save and export a data directory stands for its current recording.\n"
    "Exit codes: 0 done; 1 the export replays otherwise than the recording, and is not kept; 2 anything else is wrong.\n";
constexpr Flag kListFlags[] = {{"json", "", "for programs"}};
constexpr Flag kExportFlags[] = {
    {"output", "DIR", "where the copy goes; a new directory", 'o'},
    {"keep-values", "", "blank only tokens and password hashes"},
};

base::Result<int> list_with(const Flags& flags) {
  if (flags.words().size() != 1) return base::fail(base::Code::invalid, "name one data directory, or one --flight-recorder-dir");
  const std::string shelf = shelf_at(flags.words()[0]);
  if (::access(shelf.c_str(), R_OK) != 0) return flight::system_failure(shelf);
  const base::Result<std::vector<flight::Recording>> all =
      flight::is_recording(shelf) ? recordings_named(flags) : flight::recordings_on(shelf);
  if (!all) return base::fail(all.error());
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  std::string text = all->empty() ? shelf + " has no recording; a member records with --flight-recorder-bytes\n" : "";
  for (const flight::Recording& one : *all) {
    const std::string began = io::real::timestamp_text(one.head.began);
    rows.push_back({{"recording", one.path},
                    {"member", one.head.member},
                    {"began", began},
                    {"tape_bytes", one.tape_bytes},
                    {"files_bytes", one.files_bytes()},
                    {"has_fillers", one.head.has_placeholders},
                    {"end", to_text(one.end.kind)},
                    {"message", to_words(one.end)}});
    text += one.path + "\n  member " + one.head.member + " from " + began + " on: " + as_size(one.tape_bytes) + " of tape, " +
            as_size(one.files_bytes()) + " of files" + (one.head.has_placeholders ? ", fillers for values" : "") + "\n  " +
            to_words(one.end) + "\n";
  }
  if (flags.has("json")) text = rows.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  std::fputs(text.c_str(), stdout);
  return 0;
}

base::Result<int> save_with(const Flags& flags) {
  const base::Result<flight::Recording> recording = recording_named(flags);
  const base::Result<std::string> to = output_flag(flags);
  if (!recording || !to) return base::fail(recording ? to.error() : recording.error());
  if (const base::Status saved = save_recording(*recording, *to); !saved) return base::fail(saved.error());
  std::printf("%s: saved. It holds all that the data directory does; `lockstep flight export` makes a copy to pass on\n", to->c_str());
  return 0;
}

base::Result<int> export_with(const Flags& flags) {
  using etcd::redaction::Scope;
  const base::Result<flight::Recording> recording = recording_named(flags);
  const base::Result<std::string> to = output_flag(flags);
  if (!recording || !to) return base::fail(recording ? to.error() : recording.error());
  const bool keeps_values = flags.has("keep-values");
  const base::Result<Exported> exported = export_recording(*recording, *to, keeps_values ? Scope::secrets : Scope::secrets_and_values);
  if (!exported) return base::fail(exported.error());
  std::printf("with fillers: %s\n", exported->replay.c_str());
  if (!exported->is_kept) {
    std::printf("nothing was exported%s\n", keeps_values ? "" : ": the recorded way depends on a value; try --keep-values");
    return 1;
  }
  std::printf("%s: exported. It still holds keys, %s, names of users, addresses and flags\n", to->c_str(),
              keeps_values ? "values" : "lengths of values");
  return 0;
}

}  // namespace

int run_flight(std::span<const std::string> arguments) {
  const std::string what = arguments.empty() ? "" : arguments.front();
  if (what == "list") return run_with_flags(arguments.subspan(1), kListFlags, kFlightUsage, list_with);
  if (what == "save") return run_with_flags(arguments.subspan(1), std::span(kExportFlags).first(1), kFlightUsage, save_with);
  if (what == "export") return run_with_flags(arguments.subspan(1), kExportFlags, kFlightUsage, export_with);
  return run_with_flags(arguments, {}, kFlightUsage, [](const Flags& /*flags*/) -> base::Result<int> {
    return base::fail(base::Code::invalid, "`lockstep flight` takes list, save or export (see --help)");
  });
}

}  // namespace lockstep
