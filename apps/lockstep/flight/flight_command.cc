// lockstep flight list, save and export
#include <filesystem>
#include <nlohmann/json.hpp>

#include "apps/lib/flight/incident/command_line.h"
#include "apps/lib/flight/recording_directory.h"
#include "apps/lockstep/client/value_output.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/copies.h"
#include "core/base/format.h"
#include "io/real/log_line.h"

namespace lockstep {
namespace {

constexpr runs::Flag kCopyFlag{"output", "DIR", "directory to create for the copy", "", 'o'};

base::Result<int> list_with(const runs::Flags& flags) {
  if (flags.words().size() != 1) return base::fail(base::Code::invalid, "name one data directory, or one --flight-recorder-dir");
  const std::string directory = hosting::recording_directory_at(flags.words()[0]);
  if (::access(directory.c_str(), R_OK) != 0) return flight::system_failure(directory);
  const base::Result<std::vector<flight::Recording>> all =
      flight::is_recording(directory) ? hosting::recordings_named(flags) : flight::recordings_on(directory);
  if (!all) return base::fail(all.error());
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  std::string text = all->empty() ? directory + " has no recording; start the member with --flight-recorder-bytes to record\n" : "";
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
    const std::string& service = one.head.service;
    if (!service.empty()) rows.back()["service"] = service;
    text += one.path + "\n  member " + one.head.member + (service.empty() ? "" : " of " + service);
    text += ", started " + began + ": " + as_size(one.tape_bytes) + " of recorded input, " + as_size(one.files_bytes()) + " of files" +
            (one.head.has_placeholders ? ", values redacted" : "") + "\n  " + to_words(one.end) + "\n";
  }
  if (flags.has("json")) text = rows.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  base::print("{}", text);
  return 0;
}

base::Result<int> save_with(const runs::Flags& flags) {
  const base::Result<flight::Recording> recording = hosting::recording_named(flags);
  const base::Result<std::string> to = flight::output_flag(flags);
  if (!recording || !to) return base::fail(recording ? to.error() : recording.error());
  if (const base::Status saved = save_recording(*recording, *to); !saved) return base::fail(saved.error());
  base::println("{}: saved. The copy is as sensitive as the data directory{}", *to,
                recording->head.service.empty() ? "; use `lockstep flight export` to share it" : "");
  return 0;
}

base::Result<int> export_with(const runs::Flags& flags) {
  using etcd::redaction::Scope;
  const base::Result<flight::Recording> recording = hosting::recording_named(flags);
  const base::Result<std::string> to = flight::output_flag(flags);
  if (!recording || !to) return base::fail(recording ? to.error() : recording.error());
  if (!recording->head.service.empty()) {
    return base::fail(base::Code::not_found,
                      recording->path + " is a recording of the service " + recording->head.service +
                          ", and lockstep cannot know which of its bytes are secret; `lockstep flight save` makes an unredacted copy");
  }
  const bool keeps_values = flags.has("keep-values");
  const base::Result<Exported> exported = export_recording(*recording, *to, keeps_values ? Scope::secrets : Scope::secrets_and_values);
  if (!exported) return base::fail(exported.error());
  base::println("replay of the redacted copy: {}", exported->replay);
  if (!exported->is_kept) {
    base::println("nothing was exported{}", keeps_values ? "" : ": the recorded execution depends on a value; try --keep-values");
    return 1;
  }
  base::println("{}: exported. It still contains keys, {}, user names, addresses and flags", *to,
                keeps_values ? "values" : "lengths of values");
  return 0;
}

}  // namespace

runs::Command flight_list_command() {
  return {.name = "flight list",
          .arguments = "DATA-DIR",
          .summary = "list a member's flight recordings",
          .description =
              "Lists the recordings in a data directory or in a --flight-recorder-dir, and shows how each one ended. A member "
              "records if it is started with --flight-recorder-bytes.",
          .flags = {runs::kJsonFlag},
          .example = "flight list /var/lib/lockstep/member",
          .exit_codes = "0 success; 2 invalid command line or directory.",
          .run = list_with};
}

runs::Command flight_save_command() {
  return {.name = "flight save",
          .arguments = "RECORDING -o DIR",
          .summary = "copy a recording before the member replaces it",
          .description =
              "Copies a recording, so that it survives the member's next start. The member may be running. Name a data directory "
              "to copy its current recording. The copy is as sensitive as the data directory.",
          .flags = {kCopyFlag},
          .example = "flight save /var/lib/lockstep/member -o incident",
          .exit_codes = "0 success; 2 invalid command line, or the copy failed.",
          .run = save_with};
}

runs::Command flight_export_command() {
  return {.name = "flight export",
          .arguments = "RECORDING -o DIR",
          .summary = "copy a recording with values and secrets redacted",
          .description =
              "Copies a recording for sharing, with placeholders instead of values, tokens and password hashes. Keys, user names, "
              "addresses and flags remain. Name a data directory to export its current recording.",
          .flags = {kCopyFlag, {"keep-values", "", "keep the values, and redact only tokens and password hashes"}},
          .example = "flight export incident -o incident-redacted",
          .exit_codes = "0 success; 1 the redacted copy replays differently from the recording, and was deleted; 2 any other error.",
          .run = export_with};
}

}  // namespace lockstep
