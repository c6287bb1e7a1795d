#include "apps/lib/hosting/replay/replay_command.h"

#include <unistd.h>

#include <filesystem>
#include <nlohmann/json.hpp>

#include "apps/lib/hosting/replay/arguments.h"
#include "apps/lib/hosting/replay/player.h"
#include "apps/lib/hosting/settings/release.h"
#include "apps/lib/runs/executable_id.h"
#include "core/base/format.h"
#include "core/base/report_text.h"
#include "io/real/log_line.h"

namespace hosting::inline lockstep_internal {
namespace {

base::Result<int> debug(const Program& program, const runs::Flags& flags, const flight::Recording& recording, const PlayOptions& options) {
  const std::string_view flag = flags.has("gdb") ? "gdb" : "trap";
  const std::string where = flags.text(flag);
  const base::Result<std::uint64_t> turn = where == "end" ? base::Result<std::uint64_t>(0U) : positive_flag(flags, flag);
  if (!turn) return base::fail(base::Code::invalid, "--" + std::string(flag) + " takes a turn number or `end`, not `" + where + "`");
  if (flag == "trap") return base::fail(play_here(program, recording, options, *turn));
  std::error_code error;
  const std::string self = std::filesystem::read_symlink("/proc/self/exe", error);
  ::execlp("gdb", "gdb", "-q", "-ex", "run", "--args", error ? program_invocation_name : self.c_str(), "replay", recording.path.c_str(),
           "--trap", where.c_str(), options.prints_log ? "--log" : nullptr, nullptr);
  return flight::system_failure("install gdb, or use --trap in another debugger: gdb");
}

// A second replay distinguishes nondeterministic code from a recording that does not fit the code.
std::string cause_of_difference(const Program& program, const flight::Recording& recording, const Played& first) {
  if (recording.head.build != build_text()) return "It was recorded by " + recording.head.build + ", and this is " + build_text() + ".";
  if (!program.is_etcd() && recording.head.executable == runs::executable_id()) {
    return "This executable has made the recording, so the service is probably not deterministic: a handler may use a clock, a random "
           "number, an address, a secret flag, or a variable outside the tables. Its simulator finds most of these.";
  }
  if (!program.is_etcd() && !recording.head.executable.empty())
    return "Another executable has made the recording; replay it with that one.";
  const base::Result<Played> second = play(program, recording, {});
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
  base::println("{}", all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void print_played(const Program& program, const flight::Recording& recording, const PlayOptions& options, const Played& played) {
  std::string text = played.findings;
  if (options.until_turn > played.turn) text += "the replay ends before turn " + std::to_string(options.until_turn) + "\n";
  text += recording.head.member + " at " + io::real::timestamp_text({recording.head.began.nanoseconds + played.nanoseconds}) + ", " +
          base::rounded_text(base::Duration(played.nanoseconds)) + " after its start:\n" + played.standing;
  if (!played.is_faithful() && !options.prints_log) text += "its last log lines:\n" + played.last_lines;
  base::println("{}{}", text, played.words);
  if (played.end == Played::End::differs) base::println("{}", cause_of_difference(program, recording, played));
}

}  // namespace

base::Result<int> replay(const Program& program, const runs::Flags& flags, ReplayListener* listener) {
  const base::Result<flight::Recording> recording = recording_named(flags);
  if (!recording) return base::fail(recording.error());
  if (const base::Status replayable = check_replayable(program, *recording); !replayable) return base::fail(replayable.error());
  const base::Result<std::uint64_t> until = positive_flag(flags, "until");
  if (!until) return base::fail(until.error());
  if (flags.has("json") && (flags.has("log") || flags.has("find")))
    return base::fail(base::Code::invalid,
                      std::string(program.is_etcd() ? "--log and --find" : "--log") + " cannot be combined with --json");
  const PlayOptions options{*until, flags.has("log"), listener};
  if (flags.has("gdb") || flags.has("trap")) return debug(program, flags, *recording, options);
  const base::Result<Played> played = play(program, *recording, options);
  if (!played) return base::fail(played.error());
  if (flags.has("json")) print_json(*recording, *played);
  else print_played(program, *recording, options, *played);
  return played->is_faithful() ? 0 : 1;
}

runs::Command replay_command(const Program& program) {
  return {
      .name = "replay",
      .arguments = "RECORDING",
      .summary = "run the server's code again on a flight recording",
      .description =
          "Feeds the recorded input to the server's code, one turn (one step of the event loop) at a time. It needs the build "
          "that made the recording, and disk space in TMPDIR for the member's files. The recording is only read.",
      .flags = {{"until", "TURN", "stop after this turn, and print the member's state"},
                {"log", "", "print the member's log lines, each with its turn"},
                {"gdb", "TURN", "run in gdb, and stop at the start of this turn; with `end`, stop only at the crash"},
                {"trap", "TURN", "run in one process and raise SIGTRAP at the start of this turn, for a debugger that you start yourself"},
                {"json", "", "print the result as JSON"}},
      .example = "replay incident --log",
      .exit_codes = "0 the replay matches the recording, even if that ends in a crash; 1 it does not; 2 invalid command line or recording.",
      .run = [&program](const runs::Flags& flags) { return replay(program, flags, nullptr); }};
}

}  // namespace hosting
