// lockstep replay DATA-DIR, and lockstep report DATA-DIR: start a single simulated member on a copy of a data directory.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lib/hosting/settings/machine_memory.h"
#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/up_to_crash.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/replay/directory_copy.h"
#include "apps/lockstep/replay/replay_page.h"
#include "apps/lockstep/replay/replay_text.h"
#include "core/base/format.h"
#include "core/base/number.h"

namespace lockstep {
namespace {

constexpr int kStarts = 0;
constexpr int kDoesNotStart = 1;
constexpr int kBadReplay = 2;

constexpr runs::Flag kAsCommittedFlag{"as-committed", "",
                                      "apply the whole WAL, including entries that the member does not know to be committed"};
constexpr runs::Flag kReplayFlags[] = {
    kAsCommittedFlag,
    {"log", "", "print the member's log lines, each with the nanoseconds since its start"},
    {"until", "TURN", "stop after this turn (one step of the event loop), and print the state of the member, its disk and its messages"},
    runs::kJsonFlag,
};
constexpr runs::Flag kPageFlags[] = {kAsCommittedFlag, {"output", "FILE", "file for the HTML page", "", 'o'}};
constexpr std::string_view kDirectoryHelp =
    "\n\nThe command copies the files into memory and runs lockstepd's code on them, as a single member in the simulator. The directory is "
    "only read. Its member may be stopped, or running but not busy.";
constexpr std::string_view kDirectoryExitCodes =
    "0 the member starts; 1 it refuses to start, was removed from its cluster, or crashes; 2 invalid command line or data directory.";

struct ReplayOptions {
  std::string directory;
  LogEnd end = LogEnd::as_known;
  bool has_log = false;
  bool is_json = false;
  std::uint64_t until_turn = 0;  // 0: to the end
  std::string page;              // the HTML file that `report` writes
};

int refuse_replay(const std::string& text) {
  base::println(stderr, "lockstep: {}", text);
  return kBadReplay;
}

base::Result<ReplayOptions> replay_options(const runs::Flags& flags, bool is_page) {
  if (flags.words().empty()) return runs::usage_error("name a member's data directory, a flight recording or a trace");
  if (flags.words().size() > 1) return runs::usage_error("name only one data directory");
  ReplayOptions out;
  out.directory = flags.words()[0];
  if (flags.has("as-committed")) out.end = LogEnd::as_committed;
  out.has_log = flags.has("log");
  out.is_json = flags.has("json");
  out.page = flags.text("output");
  if (is_page && out.page.empty()) return runs::usage_error("name the output file with -o");
  if (!flags.has("until")) return out;
  out.until_turn = base::parse_number<std::uint64_t>(flags.text("until")).value_or(0);
  if (out.until_turn == 0) return runs::usage_error("--until takes a turn number of 1 or more, not `" + flags.text("until") + "`");
  if (out.is_json) return runs::usage_error("--until cannot be combined with --json");
  return out;
}

// Runs in a child process, prints the result and returns the exit code.
int start_and_print(const ReplayOptions& options, const DirectoryCopy& copy, const ReplayFacts& facts, const runs::Attempt& attempt) {
  const Start start = start_alone(copy.files, facts, options.end, attempt);
  const Replay replay{options.directory, copy, facts, options.end, start};
  const bool has_started = start.end == StartEnd::serves || start.end == StartEnd::waits || start.end == StartEnd::unfinished;
  if (!options.page.empty()) {
    const base::Result<std::size_t> bytes = write_replay_page(replay, options.page);
    if (!bytes) return refuse_replay(bytes.error().detail);
    base::println("{}\n{}: {} bytes", answer_of(replay), options.page, *bytes);
    return has_started ? kStarts : kDoesNotStart;
  }
  if (options.has_log && !options.is_json) {
    for (const std::string& line : start.log) base::println("{}", line);
  }
  if (options.until_turn == 0) {
    base::print("{}", options.is_json ? json_text(replay, options.has_log ? WithLog::yes : WithLog::no) : text_of(replay));
    return has_started ? kStarts : kDoesNotStart;
  }
  if (start.turns < options.until_turn) {
    base::println("there is no turn {}: the replay ends after turn {}", options.until_turn, start.turns);
  }
  base::print("{}\n{}", answer_of(replay), sim::standing_text(start.story, {start.machine}));
  return has_started ? kStarts : kDoesNotStart;
}

int replay_directory(const ReplayOptions& options) {
  const std::uint64_t memory = hosting::machine_memory_bytes();
  const base::Result<DirectoryCopy> copy = copy_directory(options.directory, memory == 0 ? UINT64_MAX : memory / 2);
  if (!copy) return refuse_replay(copy.error().detail);
  const ReplayFacts facts = examine(copy->files, options.end);
  const std::optional<int> code = runs::run_up_to_crash(
      options.until_turn, [&](const runs::Attempt& attempt) { return start_and_print(options, *copy, facts, attempt); });
  if (code) return *code;
  base::println(stderr, "lockstep: the member crashed, and could not be replayed up to the turn before the crash");
  return kDoesNotStart;
}

base::Result<int> run_on_directory(const runs::Flags& flags, bool is_page) {
  const base::Result<ReplayOptions> options = replay_options(flags, is_page);
  if (!options) return base::fail(options.error());
  return replay_directory(*options);
}

// A trace is a JSON object.
bool is_trace(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  char first = 0;
  return file >> first && first == '{';
}

// Whether the arguments name a data directory rather than a trace. Another kind of file gets its error message here too.
bool is_about_member(std::span<const std::string> arguments, std::span<const runs::Flag> known) {
  const base::Result<runs::Flags> flags = runs::Flags::parse(arguments, known);
  if (!flags) return false;
  if (flags->has("as-committed") || flags->words().empty()) return true;
  std::error_code error;
  return std::ranges::any_of(flags->words(), [&](const std::string& word) {
    return std::filesystem::is_directory(word, error) || (std::filesystem::is_regular_file(word, error) && !is_trace(word));
  });
}

}  // namespace

runs::Command replay_directory_command() {
  return {.name = "replay",
          .arguments = "DATA-DIR",
          .summary = "check whether a member can start from its files",
          .description = "Reports whether a member can start from a data directory, and describes its Raft state and its store." +
                         std::string(kDirectoryHelp),
          .flags = {std::begin(kReplayFlags), std::end(kReplayFlags)},
          .example = "replay /var/lib/lockstep/member",
          .exit_codes = kDirectoryExitCodes,
          .run = [](const runs::Flags& flags) { return run_on_directory(flags, false); },
          .accepts = [](std::span<const std::string> arguments) { return is_about_member(arguments, kReplayFlags); }};
}

runs::Command report_directory_command() {
  return {.name = "report",
          .arguments = "DATA-DIR -o FILE",
          .summary = "draw a member's startup as an HTML page",
          .description = "Writes the timeline of a member's startup as one HTML page." + std::string(kDirectoryHelp),
          .flags = {std::begin(kPageFlags), std::end(kPageFlags)},
          .example = "report /var/lib/lockstep/member -o startup.html",
          .exit_codes = kDirectoryExitCodes,
          .run = [](const runs::Flags& flags) { return run_on_directory(flags, true); },
          .accepts = [](std::span<const std::string> arguments) { return is_about_member(arguments, kPageFlags); }};
}

}  // namespace lockstep
