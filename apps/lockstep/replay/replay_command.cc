// lockstep replay DATA-DIR, and lockstep report DATA-DIR: a copy of a member's files starts alone in the simulated world.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "apps/lockstep/client/flags.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/replay/directory_copy.h"
#include "apps/lockstep/replay/replay_page.h"
#include "apps/lockstep/replay/replay_text.h"
#include "apps/lockstepd/machine_memory.h"
#include "apps/runs/arguments.h"
#include "apps/runs/up_to_crash.h"

namespace lockstep {
namespace {

constexpr int kStarts = 0;
constexpr int kDoesNotStart = 1;
constexpr int kBadReplay = 2;

constexpr Flag kReplayFlags[] = {
    {"as-committed", "", "apply the whole log, as if its end had been committed: one member alone cannot know"},
    {"log", "", "also what the member logs, by nanoseconds since its start"},
    {"until", "TURN", "stop behind this turn, and say how the member, its disk and its messages stand"},
    {"json", "", "for programs"},
};
constexpr Flag kPageFlags[] = {
    {"as-committed", "", "apply the whole log, as if its end had been committed: one member alone cannot know"},
    {"output", "PAGE.html", "where the page goes", 'o'},
};

std::string replay_usage(bool is_page) {
  const std::string flags = is_page ? help_of(kPageFlags) : help_of(kReplayFlags);
  const std::string use = is_page ? "lockstep report DATA-DIR -o PAGE.html   a member's start as one page to look at\n"
                                  : "lockstep replay DATA-DIR [FLAGS]   does this member start, what has it promised, and what is in it?\n";
  return use +
         "\nA copy of the files starts in memory, in a simulated world in which the member is alone, with the code of lockstepd. The directory is only\n"
         "read. It may be that of a member which refuses to start, a copy, or that of one which runs and is not busy.\n\n" +
         flags +
         "\nExit codes: 0 the member starts; 1 it refuses, was removed from its cluster, or crashes; 2 a wrong command line, or no data directory.\n" +
         "Given the trace of a simulated run, " + (is_page ? "`lockstep report`" : "`lockstep replay`") +
         " is about that: see `lockstep --help`.\nGiven a flight recording, it is about that: see `lockstep flight --help`.\n";
}

struct ReplayOptions {
  std::string directory;
  LogEnd end = LogEnd::as_known;
  bool has_log = false;
  bool is_json = false;
  std::uint64_t until_turn = 0;  // 0: to the end
  std::string page;              // of `report`
};

enum class Hint : bool { none, help };
int refuse_replay(const std::string& text, Hint hint = Hint::none) {
  std::fprintf(stderr, "lockstep: %s%s\n", text.c_str(), hint == Hint::help ? " (see `lockstep replay --help`)" : "");
  return kBadReplay;
}

base::Result<ReplayOptions> replay_options(const Flags& flags, bool is_page) {
  const auto bad = [](std::string text) { return base::fail(base::Code::invalid, std::move(text)); };
  if (flags.words().empty()) return bad("name a member's data directory, or the trace of a simulated run");
  if (flags.words().size() > 1) return bad("one data directory at a time");
  ReplayOptions out;
  out.directory = flags.words()[0];
  if (flags.has("as-committed")) out.end = LogEnd::as_committed;
  out.has_log = flags.has("log");
  out.is_json = flags.has("json");
  out.page = flags.text("output");
  if (is_page && out.page.empty()) return bad("`lockstep report` needs -o FILE for the page");
  if (!flags.has("until")) return out;
  if (!runs::parse_number(flags.text("until"), out.until_turn) || out.until_turn == 0)
    return bad("--until takes the number of a turn, from 1 on");
  if (out.is_json) return bad("--until tells how things stand in words: it takes no --json");
  return out;
}

// In a child. What it prints is all that there is.
int tell(const ReplayOptions& options, const DirectoryCopy& copy, const ReplayFacts& facts, const runs::Attempt& attempt) {
  const Start start = start_alone(copy.files, facts, options.end, attempt);
  const Replay replay{options.directory, copy, facts, options.end, start};
  const bool is_well = start.end == StartEnd::serves || start.end == StartEnd::waits || start.end == StartEnd::unfinished;
  if (!options.page.empty()) {
    const base::Result<std::size_t> bytes = write_replay_page(replay, options.page);
    if (!bytes) return refuse_replay(bytes.error().detail);
    std::printf("%s\n%s: %zu bytes\n", answer_of(replay).c_str(), options.page.c_str(), *bytes);
    return is_well ? kStarts : kDoesNotStart;
  }
  if (options.has_log && !options.is_json) {
    for (const std::string& line : start.log) std::printf("%s\n", line.c_str());
  }
  if (options.until_turn == 0) {
    std::fputs((options.is_json ? json_text(replay, options.has_log ? WithLog::yes : WithLog::no) : text_of(replay)).c_str(), stdout);
    return is_well ? kStarts : kDoesNotStart;
  }
  if (start.turns < options.until_turn) {
    std::printf("there is no turn %llu: the replay ends behind turn %llu\n", static_cast<unsigned long long>(options.until_turn),
                static_cast<unsigned long long>(start.turns));
  }
  std::printf("%s\n%s", answer_of(replay).c_str(), sim::standing_text(start.story, {start.machine}).c_str());
  return is_well ? kStarts : kDoesNotStart;
}

int replay_directory(const ReplayOptions& options) {
  const std::uint64_t memory = lockstepd::machine_memory_bytes();
  const base::Result<DirectoryCopy> copy = copy_directory(options.directory, memory == 0 ? UINT64_MAX : memory / 2);
  if (!copy) return refuse_replay(copy.error().detail);
  const ReplayFacts facts = examine(copy->files, options.end);
  const std::optional<int> code =
      runs::run_up_to_crash(options.until_turn, [&](const runs::Attempt& attempt) { return tell(options, *copy, facts, attempt); });
  if (code) return *code;
  std::fprintf(stderr, "lockstep: the member ended its own process, and so it did again\n");
  return kDoesNotStart;
}

// A trace is an object of JSON.
bool is_trace(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  char first = 0;
  return file >> first && first == '{';
}

}  // namespace

bool is_about_member(const std::vector<std::string>& arguments) {
  const bool is_page = !arguments.empty() && arguments[0] == "report";
  if (!is_page && (arguments.empty() || arguments[0] != "replay")) return false;
  const std::span<const Flag> known = is_page ? std::span<const Flag>(kPageFlags) : std::span<const Flag>(kReplayFlags);
  const base::Result<Flags> flags = Flags::parse({arguments.begin() + 1, arguments.end()}, known);
  if (!flags) return false;
  if (flags->has("help") || flags->has("as-committed") || flags->words().empty()) return true;
  std::error_code error;
  return std::any_of(flags->words().begin(), flags->words().end(), [&](const std::string& word) {
    return std::filesystem::is_directory(word, error) || (std::filesystem::is_regular_file(word, error) && !is_trace(word));
  });
}

int run_replay(const std::vector<std::string>& arguments) {
  const bool is_page = arguments[0] == "report";
  const std::span<const Flag> known = is_page ? std::span<const Flag>(kPageFlags) : std::span<const Flag>(kReplayFlags);
  const base::Result<Flags> flags = Flags::parse({arguments.begin() + 1, arguments.end()}, known);
  if (!flags) return refuse_replay(flags.error().detail, Hint::help);
  if (flags->has("help")) {
    std::fputs(replay_usage(is_page).c_str(), stdout);
    return kStarts;
  }
  const base::Result<ReplayOptions> options = replay_options(*flags, is_page);
  if (!options) return refuse_replay(options.error().detail, Hint::help);
  return replay_directory(*options);
}

}  // namespace lockstep
