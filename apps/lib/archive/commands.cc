#include "apps/lib/archive/commands.h"

#include <cstdio>
#include <string>

#include "apps/lib/archive/list.h"
#include "apps/lib/archive/restore.h"
#include "apps/lib/archive/session.h"
#include "apps/lib/runs/progress_line.h"
#include "core/base/format.h"
#include "core/node/tracing/request_steps.h"

namespace archive::inline lockstep_internal {

namespace {

void print(const std::string& line) { base::println("{}", line); }

void print_range(const History& history, const Range& range) {
  // An open file without entries shows for how long the last state has lasted.
  const File* last = history.log_with(range.extent.last.next());
  if (last == nullptr || last->summary.last != range.extent.last || last->summary.last_time == base::WallTime()) {
    last = range.extent.last > range.base->name.index ? history.log_with(range.extent.last) : nullptr;
  }
  const base::WallTime begin{range.base->header.created_at()};
  print("  restorable: index " + to_text(range.base->name.index) + " (" + node::wall_time_text(begin) + ") to " +
        to_text(range.extent.last) + " (" + node::wall_time_text(last != nullptr ? last->summary.last_time : begin) + ")");
  if (range.extent.end == Extent::End::gap) print("  " + range.extent.reason);
}

// Returns whether it has printed a fault.
bool print_history(const History& history) {
  print(base::format("History {}: {}; bases: {}, log files: {}", history.name, source_text(history.source), history.bases.size(),
                     history.logs.size()));
  for (const Range& range : ranges_of(history)) print_range(history, range);
  for (const auto& [entry, agreed] : history.divergences) {
    print("  Entry " + to_text(entry) + " reports that a member's state may differ, so no base or hash before it is trusted from index " +
          to_text(agreed.next()) + " on.");
  }
  const std::vector<std::string> faults = faults_of(history);
  for (const std::string& fault : faults) print("  error: " + fault);
  return !faults.empty();
}

void print_how_to_remove(const History& history) {
  const std::string base = to_text(history.bases.front().name);
  const std::string number = base.substr(base.find('-'), base.rfind('-') - base.find('-'));
  print("  The next history does not continue this one, so its last point never expires. To remove it, delete base" + number +
        "-* and log" + number + "-*.");
}

base::Result<int> show_status(Session& session) {
  const base::Result<const History*> chosen = choose_history(session.archive(), session.histories(), session.named_history());
  if (!chosen && session.named_history()) return base::fail(chosen.error());
  bool has_fault = false;
  for (const History& history : session.histories()) {
    if (session.named_history() && &history != *chosen) continue;
    has_fault = print_history(history) || has_fault;
    if (is_abandoned(session.histories(), history)) print_how_to_remove(history);
  }
  if (!chosen) session.warn(chosen.error().detail);
  return has_fault ? 1 : 0;
}

// Replays the range. After an error it goes on from the next base. Returns whether the whole range was sound.
base::Result<bool> verify_and_print(Session& session, const Range& whole) {
  bool is_sound = true;
  for (std::optional<Range> range = whole; range;) {
    const base::LogIndex first = range->base->name.index;
    base::LogIndex verified;
    base::LogIndex reached = first;
    std::optional<base::LogIndex> doubt;
    runs::ProgressLine progress("verifying", "entries", true);
    const base::Result<base::LogIndex> last = verify_range(session, session.history(), *range, [&](Replay& replay) {
      ASSERT(replay.verified() >= verified);
      ASSERT(replay.verified() <= replay.index());
      verified = replay.verified();
      reached = replay.index();
      doubt = replay.doubt();
      progress.show(reached.since(first), whole.extent.last.since(first));
    });
    progress.clear();
    if (last && doubt && session.compares_hashes()) {
      print("  error: no hash confirms the base at index " + to_text(first) + ", which entry " + to_text(*doubt) + " puts in doubt");
      return false;
    }
    if (last) {
      print("Replayed index " + to_text(first) + " to " + to_text(*last) + ". The state equals the members' up to index " +
            to_text(verified) + ".");
      break;
    }
    if (last.error().code == base::Code::unavailable) return base::fail(last.error());
    print("  error: " + last.error().detail);
    is_sound = false;
    range = rest_of(session.history(), *range, reached);
  }
  return is_sound;
}

base::Result<int> verify(Session& session) {
  bool has_fault = print_history(session.history());
  const base::Result<std::vector<Range>> ranges = session.ranges();
  if (!ranges) return base::fail(ranges.error());
  if (base::Status prepared = session.prepare_replay(); !prepared) return base::fail(prepared.error());
  for (const Range& range : *ranges) {
    const base::Result<bool> is_sound = verify_and_print(session, range);
    if (!is_sound) return base::fail(is_sound.error());
    has_fault = has_fault || !*is_sound;
  }
  return has_fault ? 1 : 0;
}

}  // namespace

std::vector<runs::Command> reading_commands(const Application& application) {
  const runs::Command status{
      .name = "archive status",
      .arguments = "DIR",
      .summary = "show which points of an archive can be restored",
      .description =
          "Lists the histories of an archive, with their restorable ranges, gaps and missing files. It reads only the "
          "beginning and the end of each file, and accepts the archive of any service.",
      .flags = {kHistoryFlag},
      .example = "archive status /var/lib/lockstep-archive",
      .exit_codes = "0 success; 1 a file is missing, damaged or foreign; 2 invalid command line.",
      .run = [&application](const runs::Flags& flags) { return Session::run_without_history(application, flags, show_status); }};
  const runs::Command verification{
      .name = "archive verify",
      .arguments = "DIR",
      .summary = "replay an archive, and compare it with the members' hashes",
      .description =
          "Reads every file of one history, applies its entries, and compares the state with the hashes that the members have "
          "reported and with each later base. After an error it goes on from the next base. A recorded gap is listed, but is no error." +
          std::string(kReplayHelp),
      .flags = {kHistoryFlag, kFromFlag, kSkipHashFlag},
      .example = "archive verify /var/lib/lockstep-archive",
      .exit_codes = "0 the archive is sound; 1 it is not, or cannot be read; 2 invalid command line.",
      .run = [&application](const runs::Flags& flags) { return Session::run(application, flags, verify); }};
  return {status, list_command(application), restore_command(application), verification};
}

}  // namespace archive
