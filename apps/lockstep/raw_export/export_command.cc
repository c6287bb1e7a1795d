// lockstep export-raw: writes the state and the commands of a state machine on raw bytes as JSON Lines (docs/formats/raw.md).
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>

#include "apps/lib/client/part_file.h"
#include "apps/lib/hosting/directory/paths.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/raw_export/raw_directory.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/replica/command.h"

namespace lockstep {
namespace {

struct RawCommandCounts {
  std::uint64_t committed = 0;
  std::uint64_t uncertain = 0;
};

std::string raw_header_line(const RawDirectory& directory) {
  return base::format(
      R"({{"type":"header","format":1,"cluster":"{}","member":"{}","after":{},"committed":{},"last_index":{},"last_term":{}}})",
      base::to_text(directory.identity.cluster), base::to_text(directory.identity.member), directory.after.value(),
      directory.committed.value(), directory.last.index.value(), directory.last.term.value());
}

std::string raw_state_line(const RawState& state) {
  return base::format(R"({{"type":"state","index":{},"bytes":"{}"}})", state.applied.value(), base::to_hex(state.bytes));
}

std::string raw_command_line(std::string_view type, base::EntryId id, const replica::DecodedCommand& command) {
  const replica::Requester& requester = command.requester;
  return base::format(R"({{"type":"{}","index":{},"term":{},"request_id":"{}","user":"{}","auth_revision":"{}","bytes":"{}"}})", type,
                      id.index.value(), id.term.value(), requester.request_id, base::to_hex(requester.user), requester.auth_revision,
                      base::to_hex(command.bytes));
}

base::Result<RawCommandCounts> write_raw_export(const RawDirectory& directory, const std::string& path) {
  base::Result<PartFile> file = PartFile::create(path);
  if (!file) return base::fail(file.error());
  std::string start = raw_header_line(directory) + "\n";
  if (directory.state) start += raw_state_line(*directory.state) + "\n";
  if (const base::Status written = file->write(start); !written) return base::fail(written.error());

  RawCommandCounts counts;
  for (const base::Entry& entry : directory.entries) {
    if (entry.kind != base::EntryKind::command) continue;
    const base::Result<replica::DecodedCommand> command = replica::decode_command(entry.bytes());
    if (!command) {
      return base::fail(command.error().code, base::format("entry {} cannot be read, so export another member: {}", entry.id.index.value(),
                                                           command.error().detail));
    }
    const bool is_committed = entry.id.index <= directory.committed;
    ++(is_committed ? counts.committed : counts.uncertain);
    const base::Status written = file->write(raw_command_line(is_committed ? "committed" : "uncertain", entry.id, *command) + "\n");
    if (!written) return base::fail(written.error());
  }
  if (const base::Status finished = file->finish(); !finished) return base::fail(finished.error());
  return counts;
}

base::Status export_raw(const std::string& source, const std::string& target, RawParts parts) {
  const base::Result<RawDirectory> directory = read_raw_directory(source, parts);
  if (!directory) return base::fail(directory.error());
  const base::Result<RawCommandCounts> counts = write_raw_export(*directory, target);
  if (!counts) return base::fail(counts.error());

  if (directory->state) base::println("state: {} bytes at index {}", directory->state->bytes.size(), directory->after.value());
  base::println("commands after index {}: {} committed, {} uncertain", directory->after.value(), counts->committed, counts->uncertain);
  base::println("last entry: term {}, index {}", directory->last.term.value(), directory->last.index.value());
  if (counts->uncertain > 0) {
    base::println("Uncertain commands may have been acknowledged. Export a majority of the members, and use the export whose last entry");
    base::println("has the highest term, and then the highest index, including its uncertain commands.");
  }
  return {};
}

base::Result<int> run_export_raw(const runs::Flags& flags) {
  if (flags.words().size() != 2) return runs::usage_error("name a member's data directory, and the file to write");
  const std::string& source = flags.words()[0];
  const std::string& target = flags.words()[1];
  if (source.empty() || target.empty()) return runs::usage_error("a path is empty");
  // The WAL may be a link to another disk.
  for (const std::filesystem::path& read : {std::filesystem::path(source), std::filesystem::path(source) / "wal"}) {
    if (hosting::is_within(hosting::resolved_path(target), hosting::resolved_path(read))) {
      return runs::usage_error(target + " is inside the data directory; write the export elsewhere");
    }
  }

  const base::Status exported = export_raw(source, target, flags.has("without-state") ? RawParts::log : RawParts::state_and_log);
  if (exported) return 0;
  base::println(stderr, "lockstep export-raw: {}", exported.error().detail);
  return 1;
}

}  // namespace

runs::Command export_raw_command() {
  return {.name = "export-raw",
          .arguments = "DATA_DIR FILE",
          .summary = "export the data of a state machine on raw bytes",
          .description =
              "Reads the data directory of a stopped member that peer::PlainServer has written, without changing it. Writes the "
              "stored state and the commands after it to FILE as JSON Lines, so that you can load them into a service.\n"
              "Each command is marked `committed`, or `uncertain` if this member does not know whether the cluster has "
              "committed it. docs/formats/raw.md describes the file, and which member's export to use.",
          .flags = {{"without-state", "", "export all commands in the WAL and no state; for a program that stores its state itself"}},
          .example = "export-raw /var/lib/seats seats.jsonl",
          .exit_codes =
              "0 success; 1 the directory is missing, in use, damaged or another program's, or FILE cannot be written; 2 invalid "
              "command line.",
          .run = run_export_raw};
}

}  // namespace lockstep
