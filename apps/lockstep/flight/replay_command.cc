// lockstep replay RECORDING
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "apps/lockstep/flight/command_line.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/lockstep/flight/finder.h"
#include "apps/lockstep/flight/player.h"
#include "io/real/log_line.h"
#include "sim/report/words.h"

namespace lockstep {
namespace {

base::Result<int> debug(const runs::Flags& flags, const flight::Recording& recording, const PlayOptions& options) {
  const std::string_view flag = flags.has("gdb") ? "gdb" : "trap";
  const std::string where = flags.text(flag);
  const base::Result<std::uint64_t> turn = where == "end" ? base::Result<std::uint64_t>(0U) : positive_flag(flags, flag);
  if (!turn) return base::fail(base::Code::invalid, "--" + std::string(flag) + " takes a turn number or `end`, not `" + where + "`");
  if (flag == "trap") return base::fail(play_here(recording, options, *turn));
  std::error_code error;
  const std::string self = std::filesystem::read_symlink("/proc/self/exe", error);
  ::execlp("gdb", "gdb", "-q", "-ex", "run", "--args", error ? program_invocation_name : self.c_str(), "replay", recording.path.c_str(),
           "--trap", where.c_str(), options.prints_log ? "--log" : nullptr, nullptr);
  return flight::system_failure("install gdb, or use --trap in another debugger: gdb");
}

// A second replay distinguishes nondeterministic code from a recording that does not fit the code.
std::string cause_of_difference(const flight::Recording& recording, const Played& first) {
  if (recording.head.build != LOCKSTEP_BUILD) return "It was recorded by " + recording.head.build + ", and this is " LOCKSTEP_BUILD ".";
  const base::Result<Played> second = play(recording, {});
  if (!second || second->words != first.words)
    return "A second replay ends differently, so the server's code reads an input that was not recorded.";
  return "A second replay ends the same way, so a different build made the recording, its files have changed, or the recorder missed an input.";
}

void print_json(const flight::Recording& recording, const Played& played) {
  constexpr const char* kEnds[] = {"recorded", "early", "differs", "missed", "damaged"};
  const nlohmann::ordered_json all = {{"recording", recording.path},
                                      {"member", recording.head.member},
                                      {"recorded_end", to_text(recording.end.kind)},
                                      {"end", kEnds[static_cast<std::size_t>(played.end)]},
                                      {"turn", played.turn},
                                      {"at_ns", played.nanoseconds},
                                      {"state", played.state},
                                      {"message", played.words}};
  std::puts(all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace).c_str());
}

void print_played(const flight::Recording& recording, const PlayOptions& options, const Played& played) {
  std::string text = played.findings;
  if (options.until_turn > played.turn) text += "the replay ends before turn " + std::to_string(options.until_turn) + "\n";
  text += recording.head.member + " at " + io::real::timestamp_text({recording.head.began.nanoseconds + played.nanoseconds}) + ", " +
          sim::seconds_text(base::Duration(played.nanoseconds)) + " after its start:\n" + played.standing;
  if (!played.is_faithful() && !options.prints_log) text += "its last log lines:\n" + played.last_lines;
  std::puts((text + played.words).c_str());
  if (played.end == Played::End::differs) std::puts(cause_of_difference(recording, played).c_str());
}

base::Result<int> replay_with(const runs::Flags& flags) {
  const base::Result<flight::Recording> recording = recording_named(flags);
  if (!recording) return base::fail(recording.error());
  const base::Result<std::uint64_t> until = positive_flag(flags, "until");
  if (!until) return base::fail(until.error());
  if (flags.has("json") && (flags.has("log") || flags.has("find")))
    return base::fail(base::Code::invalid, "--log and --find cannot be combined with --json");
  Finder finder(flags.text("find"));
  const PlayOptions options{*until, flags.has("log"), flags.has("find") ? &finder : nullptr};
  if (flags.has("gdb") || flags.has("trap")) return debug(flags, *recording, options);
  const base::Result<Played> played = play(*recording, options);
  if (!played) return base::fail(played.error());
  if (flags.has("json")) print_json(*recording, *played);
  else print_played(*recording, options, *played);
  return played->is_faithful() ? 0 : 1;
}

}  // namespace

runs::Command replay_recording_command() {
  return {
      .name = "replay",
      .arguments = "RECORDING",
      .summary = "run the server's code again on a flight recording",
      .description =
          "Feeds the recorded input to the server's code, one turn (one step of the event loop) at a time. It needs the build "
          "that made the recording, and disk space in TMPDIR for the member's files. The recording is only read.",
      .flags = {{"until", "TURN", "stop after this turn, and print the member's state"},
                {"log", "", "print the member's log lines, each with its turn"},
                {"find", "TEXT", "print the turns whose requests, responses, entries or log lines contain this text, such as 'put /a'"},
                {"gdb", "TURN", "run in gdb, and stop at the start of this turn; with `end`, stop only at the crash"},
                {"trap", "TURN", "run in one process and raise SIGTRAP at the start of this turn, for a debugger that you start yourself"},
                runs::kJsonFlag},
      .example = "replay incident --find 'put /a'",
      .exit_codes = "0 the replay matches the recording, even if that ends in a crash; 1 it does not; 2 invalid command line or recording.",
      .run = replay_with,
      .accepts = is_about_recording};
}

}  // namespace lockstep
