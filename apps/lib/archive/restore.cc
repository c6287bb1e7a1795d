#include "apps/lib/archive/restore.h"

#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>

#include "apps/lib/archive/session.h"
#include "apps/lib/client/part_file.h"
#include "apps/lib/runs/shell_word.h"
#include "core/base/format.h"
#include "core/node/tracing/request_steps.h"

namespace archive::inline lockstep_internal {

namespace {

struct RestoreOptions {
  Target target;
  std::string output;
};

base::Result<RestoreOptions> read_restore_options(const Application& application, const runs::Flags& flags) {
  const base::Result<std::optional<std::uint64_t>> index = number_flag(flags, "index");
  if (!index) return base::fail(index.error());
  const base::Result<std::optional<std::uint64_t>> revision = number_flag(flags, "revision");
  if (!revision) return base::fail(revision.error());
  const base::Result<std::optional<base::WallTime>> time = time_flag(flags, "time");
  if (!time) return base::fail(time.error());
  int count = 0;
  for (const bool is_given : {index->has_value(), revision->has_value(), time->has_value(), flags.has("latest")}) count += is_given ? 1 : 0;
  if (count != 1)
    return runs::usage_error(std::string("give exactly one of ") + (application.has_keys ? "--revision, " : "") +
                             "--index, --time and --latest");
  if (flags.text("output").empty()) return runs::usage_error("name the backup to write with --output");
  Target target{.time = *time};
  if (*index) target.index = base::LogIndex(**index);
  if (*revision) target.revision = static_cast<std::int64_t>(**revision);
  return RestoreOptions{target, flags.text("output")};
}

// What the operator must know about the point.
std::string point_notes(const Session& session, const Target& target, const Point& point) {
  const History& history = *point.history;
  std::string notes = "It is from history " + history.name + ": " + source_text(history.source) + ".\n";
  if (target.time) {
    return notes + "It has every write that was committed before " + node::wall_time_text(point.complete_until) + ", and none from after " +
           node::wall_time_text(*target.time) + ".\n";
  }
  if (target.index || target.revision) return notes;

  if (history.logs.empty()) session.warn("the history has no log files; if this is a copy, check that it is complete");
  else if (history.logs.back().damage) session.warn(history.logs.back().damage->detail);
  return notes + "The archive ends at " + node::wall_time_text(history.end_time()) +
         ". If the cluster ran for longer, its later writes are lost.\n";
}

// Returns the sentence to print. Requires: the output has the replay's state.
base::Result<std::string> confirm_output(const Application& application, Session& session, Replay& replay, const std::string& output) {
  const base::LogIndex point = replay.index();
  const bool runs_handlers = !application.has_keys && !replay.has_outcomes();
  if (session.compares_hashes() && (replay.verified() < point || replay.doubt()) && runs_handlers) {
    base::println(stderr, "{}: running later entries, up to a member's next hash; if one of them crashes, {} is complete but unconfirmed",
                  application.program, output);
  }
  base::Result<bool> is_verified = session.compares_hashes() ? verify_point(replay) : false;
  ASSERT(is_verified || replay.has_diverged());
  if (is_verified && session.compares_hashes() && replay.doubt()) {
    is_verified = base::fail(
        base::Code::damaged,
        "the base may be from a member that had diverged, as entry " + to_text(*replay.doubt()) +
            " reports, and the archive has no later hash that confirms it; wait for one, or accept the risk with --skip-hash-check");
  }
  if (!is_verified) {
    const bool is_removed = std::remove(output.c_str()) == 0;
    return base::fail(is_verified.error().code, is_verified.error().detail + (is_removed ? "" : "; do not use " + output));
  }
  if (replay.doubt()) session.warn("the base may be from a member that had diverged, as entry " + to_text(*replay.doubt()) + " reports");
  if (!*is_verified) return "No member's hash confirms the replay after index " + to_text(replay.verified()) + ".\n";
  ASSERT(replay.verified() >= point);
  return "The replay has reached a state with a member's hash at index " + to_text(replay.verified()) + ".\n";
}

std::string next_step(const Application& application, const std::string& output) {
  const std::string hold = "After a restore, timers, tasks and outboxes wait for `lockstep snapshot release`. Never release a side copy.\n";
  return (application.has_keys ? "" : hold) + "Create each member's data directory with: lockstep snapshot restore " +
         runs::shell_word(output) + (application.has_keys ? " --bump-revision 1000000000 --mark-compacted" : "") + " --data-dir DIR ...";
}

base::Result<int> restore(const Application& application, const RestoreOptions& options, Session& session) {
  std::error_code ignored;
  if (std::filesystem::exists(options.output, ignored)) {
    return base::fail(base::Code::invalid, "the output " + options.output + " exists already; remove it, or name another");
  }
  Target target = options.target;
  target.history = session.named_history();
  const base::Result<Point> found = find_point(session.archive(), session.histories(), target);
  if (!found) return base::fail(found.error());
  if (base::Status chosen = session.choose(*found->history); !chosen) return base::fail(chosen.error());

  base::Result<lockstep::PartFile> file = lockstep::PartFile::create(options.output);
  if (!file) return base::fail(file.error());
  if (base::Status prepared = session.prepare_replay(); !prepared) return base::fail(prepared.error());
  Warnings warnings;
  const base::Result<std::unique_ptr<Replay>> reached = replay_to(session, *found, warnings);
  if (!reached) return base::fail(reached.error());
  for (const std::string& warning : warnings) session.warn(warning);

  Replay& replay = **reached;
  const std::string point =
      "index " + to_text(replay.index()) + (application.has_keys ? ", revision " + std::to_string(replay.machine().revision()) : "");
  if (const std::optional<std::string> why = application.why_unfit ? application.why_unfit(replay.machine()) : std::nullopt) {
    return base::fail(base::Code::not_found, "at " + point + ", " + *why);
  }
  const base::Status written = replay.write_backup(application.make_backup, [&file](std::string_view bytes) { return file->write(bytes); });
  if (!written) return base::fail(written.error());
  ASSERT(replay.index() == found->index.value_or(replay.index()));
  if (base::Status finished = file->finish(); !finished) return base::fail(finished.error());

  const base::Result<std::string> confirmation = confirm_output(application, session, replay, options.output);
  if (!confirmation) return base::fail(confirmation.error());
  const std::string notes = point_notes(session, target, *found) + *confirmation;
  base::println("Wrote {} with the state at {}.\n{}{}", options.output, point, notes, next_step(application, options.output));
  return 0;
}

}  // namespace

runs::Command restore_command(const Application& application) {
  std::vector<runs::Flag> flags = {
      {"index", "N", "restore the state after this log entry; `archive list` shows the entries"},
      {"time", "TIME", "restore the state at this time, such as 2026-03-01T12:00:00Z; it may lack the writes of the second before"},
      {"latest", "", "restore the last state that the archive has"},
      {"output", "FILE", "the backup to write", "", 'o'},
      kHistoryFlag,
      kSkipHashFlag,
  };
  if (application.has_keys) flags.insert(flags.begin(), {"revision", "N", "restore the state at this revision"});
  const auto run = [&application](const runs::Flags& given) -> base::Result<int> {
    const base::Result<RestoreOptions> options = read_restore_options(application, given);
    if (!options) return base::fail(options.error());
    return Session::run_without_history(application, given, [&](Session& session) { return restore(application, *options, session); });
  };
  return {.name = "archive restore",
          .arguments = "DIR --output FILE",
          .summary = "write a backup of any point of an archive",
          .description =
              "Replays the archive from the nearest base to one point, and writes that state as a backup for `lockstep snapshot "
              "restore`. If it cannot reach that point, it writes nothing, and names the cause and the last point that it can reach." +
              std::string(kReplayHelp),
          .flags = std::move(flags),
          .example = "archive restore /var/lib/lockstep-archive --index 48211 --output before.db",
          .exit_codes = "0 the backup was written; 1 it was not; 2 invalid command line.",
          .run = run};
}

}  // namespace archive
