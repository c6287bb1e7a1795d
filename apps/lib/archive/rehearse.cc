// Defines rehearsal_commands() (service_archive.h).
//
// A rehearsal replays the archive, and compares what this build makes of each command with what the members made of it:
//
//   - An entry with an outcome has that. This build evaluates its command aside, and the replay then applies the recorded outcome. So one
//     difference never causes another.
//   - Below feature level 23 the archive has only the command, and a member's hash for every few entries. So the build that the members ran
//     replays it too, as a child process, and writes what each entry does to a pipe (docs/formats/archive.md#changes). The replay applies
//     this build's changes, so it cannot go on after they differ.
#include <google/protobuf/message.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "apps/lib/archive/list.h"
#include "apps/lib/archive/row_change.h"
#include "apps/lib/archive/service_archive.h"
#include "apps/lib/archive/session.h"
#include "apps/lib/runs/progress_line.h"
#include "apps/lib/runs/shell_word.h"
#include "core/api/short_text.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/log_text.h"
#include "core/service/answer.h"
#include "core/service/protocol.h"
#include "core/service/schema.h"
#include "core/service/state/machine.h"
#include "lockstep/encoding.h"

namespace archive::inline lockstep_internal {

namespace {

constexpr std::string_view kChangesMagic = "Lockstep changes 1\n";
constexpr int kBuildsDiffer = 3;
constexpr std::size_t kShownRowsMax = 10;  // of one entry
constexpr std::size_t kShownRowBytesMax = 1000;

service::Machine& machine_of(Replay& replay) { return static_cast<service::Machine&>(replay.machine()); }

// --- entries without an outcome -----------------------------------------------------------------------

// What one entry has done.
struct EntryEffect {
  base::LogIndex index;
  std::string changes;  // for each: the table, the key, whether it is a put, and the value
  std::string response;

  std::vector<RowChange> rows() const {
    std::vector<RowChange> all;
    for (base::ByteReader in(changes); in.ok() && !in.at_end();) {
      RowChange& change = all.emplace_back(RowChange{in.bytes(), in.bytes(), std::nullopt});
      const bool is_put = in.u8() != 0;
      if (const std::string_view value = in.bytes(); is_put) change.value = value;
    }
    return all;
  }
};

// Replays the ranges. It calls `on_command` before each command unless that is empty, and `on_entry` after each entry until that returns
// false. Only an entry below feature level 23 has its changes in the effect.
base::Status replay_ranges(Session& session, const std::function<base::Status(Replay&, const replica::Command&)>& on_command,
                           const std::function<base::Result<bool>(Replay&, const EntryEffect&)>& on_entry) {
  const base::Result<std::vector<Range>> ranges = session.ranges();
  if (!ranges) return base::fail(ranges.error());
  if (base::Status prepared = session.prepare_replay(); !prepared) return prepared;
  for (const Range& range : *ranges) {
    EntryEffect effect;
    const base::Result<std::unique_ptr<Replay>> opened = Replay::open(session, session.history(), *range.base);
    if (!opened) return base::fail(opened.error());
    Replay& replay = **opened;
    if (on_command) replay.set_command_observer([&](const replica::Command& command) { return on_command(replay, command); });
    machine_of(replay).applier().set_change_observer(
        [&](const std::string& table, std::string_view key, std::optional<std::string_view> value) {
          if (replay.has_outcomes()) return;
          base::ByteWriter out(effect.changes);
          out.bytes(table);
          out.bytes(key);
          out.u8(value ? 1 : 0);
          out.bytes(value.value_or(""));
        });
    for (;; effect.changes.clear()) {
      const base::LogIndex before = replay.index();
      const base::Result<bool> has_stepped = replay.step(&effect.response);
      effect.index = replay.index();
      // An entry that differs also makes the hashes differ, and says more than they do.
      const base::Result<bool> goes_on = effect.index > before ? on_entry(replay, effect) : true;
      if (!goes_on || !*goes_on) return goes_on ? base::Status() : base::fail(goes_on.error());
      if (!has_stepped) return base::fail(has_stepped.error());
      if (!*has_stepped) break;
    }
    if (range.extent.end == Extent::End::fault) return base::fail(base::Code::damaged, range.extent.reason);
  }
  return {};
}

base::Result<int> write_changes(Session& session) {
  std::fwrite(kChangesMagic.data(), 1, kChangesMagic.size(), stdout);
  std::string record;
  const base::Status replayed = replay_ranges(session, {}, [&record](Replay& replay, const EntryEffect& effect) -> base::Result<bool> {
    if (replay.has_outcomes()) return false;
    record.clear();
    base::ByteWriter out(record);
    out.u64(effect.index.value());
    out.bytes(effect.changes);
    out.bytes(effect.response);
    return std::fwrite(record.data(), 1, record.size(), stdout) == record.size();
  });
  if (!replayed) return base::fail(replayed.error());
  return 0;
}

// Runs another build's `archive changes`.
//
// It runs ahead of its reader, and an earlier release fails at the entry that raises the feature level. So its errors go to a file, and are
// shown only if an entry is missing.
class OtherBuild {
 public:
  explicit OtherBuild(std::string command) : command_(std::move(command)), errors_(std::tmpfile()) {
    const std::string redirection = errors_ != nullptr ? " 2>/dev/fd/" + std::to_string(::fileno(errors_)) : "";
    // NOLINTNEXTLINE(cert-env33-c): the operator has named the program, and each word is quoted.
    pipe_ = ::popen(("exec " + command_ + redirection).c_str(), "re");
    has_begun_ = pipe_ != nullptr && read(kChangesMagic.size(), bytes_) && bytes_ == kChangesMagic;
  }
  OtherBuild(const OtherBuild&) = delete;
  OtherBuild& operator=(const OtherBuild&) = delete;
  ~OtherBuild() {
    close();
    if (errors_ != nullptr) std::fclose(errors_);
  }

  // Requires: `index` is higher than in the previous call. Returns false if the other build has found the archive's end before it.
  base::Result<bool> effect_at(base::LogIndex index, EntryEffect& effect) {
    while (has_begun_ && next(effect)) {
      if (effect.index == index) return true;
      if (effect.index > index) return base::fail(base::Code::io, "the archive has changed while it was read; try again");
    }
    if (close() && has_begun_) return false;
    return base::fail(base::Code::io, "`" + command_ + "` has failed; --against must name the build that the members ran" + errors());
  }

 private:
  bool next(EntryEffect& effect) {
    if (!read(sizeof(std::uint64_t), bytes_)) return false;
    effect.index = base::LogIndex(base::ByteReader(bytes_).u64());
    return read_sized(effect.changes) && read_sized(effect.response);
  }
  bool read(std::size_t size, std::string& into) {
    into.resize(size);
    return std::fread(into.data(), 1, size, pipe_) == size;
  }
  bool read_sized(std::string& into) { return read(sizeof(std::uint32_t), bytes_) && read(base::ByteReader(bytes_).u32(), into); }
  // Returns whether it has succeeded.
  bool close() { return pipe_ != nullptr && ::pclose(std::exchange(pipe_, nullptr)) == 0; }

  std::string errors() const {
    constexpr std::size_t kErrorBytesMax = 4096;
    std::string text(kErrorBytesMax, '\0');
    text.resize(errors_ != nullptr ? std::fread(text.data(), 1, text.size(), errors_) : 0);
    if (text.ends_with('\n')) text.pop_back();
    return text.empty() ? text : "; it has printed:\n" + text;
  }

  const std::string command_;
  std::FILE* const errors_;
  std::FILE* pipe_ = nullptr;
  bool has_begun_ = false;
  std::string bytes_;
};

// --- differences --------------------------------------------------------------------------------------

// One row or one response, in words.
struct Difference {
  std::string theirs;
  std::string ours;
};

std::string row_text(const std::vector<service::TableInfo>& catalog, const RowChange* change, std::string_view otherwise) {
  return change != nullptr ? base::shortened(change_json(catalog, *change), kShownRowBytesMax) : std::string(otherwise);
}

std::string response_text(const service::Schema& schema, std::string_view command, std::string_view encoded) {
  if (encoded.empty()) return "no response";
  const service::Answer answer = service::Answer::decode(std::string(encoded));
  if (answer.is(service::Answer::Kind::wait)) return "waits";
  if (!answer.is(service::Answer::Kind::response)) return "fails with " + base::escaped_utf8(to_text(answer.status()));

  const std::optional<service::Command> call = service::decode(command);
  const std::optional<std::size_t> method =
      call && call->kind == service::CommandKind::call ? schema.find_method(call->name) : std::nullopt;
  if (method) {
    const std::unique_ptr<google::protobuf::Message> message(schema.definition().methods[*method].response->New());
    if (lockstep::detail::parse_message(answer.payload(), *message)) {
      return "responds {" + base::shortened(lockstep::detail::short_text(*message), kShownRowBytesMax) + "}";
    }
  }
  return "responds with " + std::to_string(answer.payload().size()) + " bytes";
}

// Below feature level 23 the order of the changes is part of the state. Requires: the two differ.
Difference first_difference(const std::vector<service::TableInfo>& catalog, const std::vector<RowChange>& theirs,
                            const std::vector<RowChange>& ours) {
  const auto [other, own] = std::ranges::mismatch(theirs, ours);
  constexpr std::string_view kNothing = "changes nothing more";
  return {row_text(catalog, other != theirs.end() ? &*other : nullptr, kNothing),
          row_text(catalog, own != ours.end() ? &*own : nullptr, kNothing)};
}

// The rows that two outcomes leave differently, whatever the order of their changes. Null: that outcome does not change the row.
std::vector<std::pair<const RowChange*, const RowChange*>> differing_rows(const service::Schema& schema,
                                                                          const std::vector<RowChange>& recorded,
                                                                          const std::vector<RowChange>& ours) {
  if (recorded == ours) return {};
  std::map<std::pair<std::string_view, std::string_view>, std::pair<const RowChange*, const RowChange*>> last;
  for (const RowChange& change : recorded) last[{change.table, change.key}].first = &change;
  for (const RowChange& change : ours) last[{change.table, change.key}].second = &change;

  // The responses are compared themselves, and the row that counts a failure names the build.
  const std::string crashes = schema.table_names()[schema.crashes()];
  std::vector<std::pair<const RowChange*, const RowChange*>> rows;
  for (const auto& [row, both] : last) {
    const bool is_same = both.first != nullptr && both.second != nullptr && *both.first == *both.second;
    if (!is_same && !service::stores_responses(row.first) && row.first != crashes) rows.push_back(both);
  }
  return rows;
}

// --- the rehearsal ------------------------------------------------------------------------------------

class Rehearsal {
 public:
  // `other_command` starts the build that the members ran. It is empty without --against.
  Rehearsal(const Application& application, Session& session, std::string other_command)
      : application_(application), session_(session), other_command_(std::move(other_command)) {}

  base::Result<int> run() {
    const base::Status replayed =
        replay_ranges(session_, std::bind_front(&Rehearsal::on_command, this), std::bind_front(&Rehearsal::on_entry, this));
    progress_.clear();
    if (lacks_other_) return base::fail(base::Code::invalid, advice_without_outcome(*lacks_other_));
    if (!replayed) return base::fail(replayed.error());

    if (differing_count_ == 0) base::println("This build gives the members' changes and responses for all {} commands.", command_count_);
    else base::println("This build differs from the members' in {} of {} commands.", differing_count_, command_count_);
    if (has_met_crashes_) base::println("A handler had crashed or failed. If the members then refused a command, so has the rehearsal.");
    if (stopped_at_) base::println("The rehearsal has stopped at entry {}, which has no outcome to continue from.", to_text(*stopped_at_));
    return differing_count_ == 0 ? 0 : kBuildsDiffer;
  }

 private:
  base::Status on_command(Replay& replay, const replica::Command& command) {
    if (!service::is_service_command(command.bytes)) return {};
    if (replay.has_outcomes()) {
      other_.reset();
      return compare_with_outcome(replay, command);
    }
    if (other_command_.empty()) {
      lacks_other_ = command.id.index;
      return base::fail(base::Code::invalid, "it has no outcome");
    }
    command_without_outcome_ = command.bytes;
    return {};
  }

  base::Result<bool> on_entry(Replay& replay, const EntryEffect& ours) {
    progress_.show(command_count_, 0);
    const std::optional<std::string_view> command = std::exchange(command_without_outcome_, std::nullopt);
    return command ? compare_with_other_build(replay, *command, ours) : std::ferror(stdout) == 0;
  }

  base::Status compare_with_outcome(Replay& replay, const replica::Command& command) {
    service::Machine& machine = machine_of(replay);
    const std::optional<service::LoggedOutcome> recorded = service::decode_outcome(command.bytes);
    // An outcome of another state cannot be compared. The replay logs that, as the members did.
    if (!recorded || recorded->based_on != machine.header().write_count) return {};
    // The archive does not say how much space the leader had.
    if (recorded->answer == refusal_for_space_.encoded()) return {};

    has_met_crashes_ = has_met_crashes_ || machine.crash_tables().has_crashes();
    const base::Result<std::string> evaluated = machine.evaluate_aside(command);
    if (!evaluated) return base::fail(evaluated.error());
    const service::LoggedOutcome ours = *service::decode_outcome(*evaluated);
    const std::vector<RowChange> own_changes = changes_in(ours);
    std::vector<RowChange> recorded_changes = changes_in(*recorded);
    // This process may have cut a tick shorter than the leader, for example before a timer that has been slow here.
    if (ours.command != recorded->command) recorded_changes.resize(std::min(recorded_changes.size(), own_changes.size()));

    const auto rows = differing_rows(machine.schema(), recorded_changes, own_changes);
    std::vector<Difference> differences;
    for (const auto& [theirs, own] : rows | std::views::take(kShownRowsMax)) {
      constexpr std::string_view kUnchanged = "does not change that row";
      differences.push_back({row_text(catalog(replay), theirs, kUnchanged), row_text(catalog(replay), own, kUnchanged)});
    }
    add_responses(machine, command.bytes, recorded->answer, ours.answer, differences);
    report(replay, command.id.index, differences, rows.size() - std::min(rows.size(), kShownRowsMax));
    return {};
  }

  // Returns whether the replay can go on.
  base::Result<bool> compare_with_other_build(Replay& replay, std::string_view command, const EntryEffect& ours) {
    if (!other_) other_.emplace(other_command_);
    // A running archiver may have added entries that only this process has seen.
    if (base::Result<bool> has_entry = other_->effect_at(ours.index, theirs_); !has_entry || !*has_entry) return has_entry;

    std::vector<Difference> differences;
    if (ours.changes != theirs_.changes) {
      differences.push_back(first_difference(catalog(replay), theirs_.rows(), ours.rows()));
      stopped_at_ = ours.index;
    }
    add_responses(machine_of(replay), command, theirs_.response, ours.response, differences);
    report(replay, ours.index, differences, 0);
    return !stopped_at_;
  }

  static void add_responses(const service::Machine& machine, std::string_view command, std::string_view theirs, std::string_view ours,
                            std::vector<Difference>& differences) {
    if (theirs == ours) return;
    differences.push_back({response_text(machine.schema(), command, theirs), response_text(machine.schema(), command, ours)});
  }

  void report(Replay& replay, base::LogIndex index, const std::vector<Difference>& differences, std::size_t omitted_row_count) {
    ++command_count_;
    if (differences.empty()) return;
    ++differing_count_;
    progress_.clear();
    base::println("{}:", entry_text(application_, index, replay.entry()));
    for (const Difference& one : differences) base::println("  the members: {}\n  this build:  {}", one.theirs, one.ours);
    if (omitted_row_count > 0) base::println("  further rows that differ: {}", omitted_row_count);
    std::fflush(stdout);  // a later handler may crash
  }

  const std::vector<service::TableInfo>& catalog(Replay& replay) {
    if (catalog_.empty()) catalog_ = service::catalog_of(machine_of(replay).schema());
    return catalog_;
  }

  std::string advice_without_outcome(base::LogIndex index) const {
    const base::LogIndex newest_base = session_.history().bases.back().name.index;
    return "entry " + to_text(index) + " has no outcome, because it precedes feature level 23; name the build that the members ran then " +
           "with --against PROGRAM" +
           (newest_base >= index ? ", or begin at a later base, such as with --from " + to_text(newest_base) : "");
  }

  const Application& application_;
  Session& session_;
  const std::string other_command_;
  const service::Answer refusal_for_space_ = service::Answer::error(service::status_of(node::ErrorId::no_space));
  std::vector<service::TableInfo> catalog_;
  runs::ProgressLine progress_{"rehearsing", "commands", true};

  std::optional<OtherBuild> other_;  // from the first command that needs it to the first that does not
  EntryEffect theirs_;
  std::optional<std::string_view> command_without_outcome_;  // of the entry that is being applied

  std::uint64_t command_count_ = 0;
  std::uint64_t differing_count_ = 0;
  bool has_met_crashes_ = false;
  std::optional<base::LogIndex> stopped_at_;
  std::optional<base::LogIndex> lacks_other_;  // the entry that would have needed --against
};

base::Result<int> rehearse(const Application& application, const runs::Flags& flags) {
  return Session::run(application, flags, [&](Session& session) {
    std::string command;
    if (!flags.text("against").empty()) {
      command = runs::shell_word(flags.text("against")) + " archive changes --history " + std::to_string(session.history().number);
      if (flags.is_given(kFromFlag.name)) command += " --from " + flags.text(kFromFlag.name);
      if (flags.has(kSkipHashFlag.name)) command += " --skip-hash-check";
      command += " -- " + runs::shell_word(flags.words().front());
    }
    return Rehearsal(application, session, std::move(command)).run();
  });
}

}  // namespace

std::vector<runs::Command> rehearsal_commands(const Application& application) {
  const runs::Command rehearsal{
      .name = "archive rehearse",
      .arguments = "DIR",
      .summary = "list the archived requests that this build treats differently",
      .description =
          "Runs each archived command with this build, prints every difference from the recorded changes and response, and continues "
          "from the recorded ones. It delivers no outbox." +
          std::string(kReplayHelp) +
          "\nEntries below feature level 23 have no recorded outcome. They need --against, and the rehearsal stops at the first of them "
          "whose changes differ.",
      .flags = {{"against", "PROGRAM", "the path of the build that the members ran below feature level 23"},
                kHistoryFlag,
                kFromFlag,
                kSkipHashFlag},
      .example = "archive rehearse /var/lib/lockstep-archive",
      .exit_codes = "0 nothing differs; 1 the replay failed, or needs --against; 2 invalid command line; 3 something differs.",
      .run = [&application](const runs::Flags& flags) { return rehearse(application, flags); }};
  const runs::Command changes{
      .name = "archive changes",
      .arguments = "DIR",
      .summary = "write each entry's changes, for the `archive rehearse --against` of another build",
      .description = "Replays the entries below feature level 23, and writes binary records to the standard output.",
      .flags = {kHistoryFlag, kFromFlag, kSkipHashFlag},
      .example = "archive changes /var/lib/lockstep-archive",
      .exit_codes = "0 success; 1 the replay failed; 2 invalid command line.",
      .run = [&application](const runs::Flags& flags) { return Session::run(application, flags, write_changes); }};
  return {rehearsal, changes};
}

}  // namespace archive
