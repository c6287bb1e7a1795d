// Defines rehearsal_commands() (service_archive.h).
//
// The archive has a member's hash only for every few entries. So the build that the members ran replays it too, as a child process, and
// writes what each entry does to a pipe (docs/formats/archive.md#changes). The hashes prove that this is what the members did.
#include <algorithm>
#include <cstdio>
#include <string>

#include "apps/lib/archive/list.h"
#include "apps/lib/archive/service_archive.h"
#include "apps/lib/archive/session.h"
#include "apps/lib/runs/progress_line.h"
#include "apps/lib/runs/shell_word.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/log_text.h"
#include "core/service/answer.h"
#include "core/service/inspect/catalog.h"
#include "core/service/inspect/row_json.h"
#include "core/service/schema.h"
#include "core/service/state/machine.h"

namespace archive::inline lockstep_internal {

namespace {

constexpr std::string_view kChangesMagic = "Lockstep changes 1\n";

// What one entry has done.
struct Outcome {
  base::LogIndex index;
  std::string changes;  // for each: the table, the key, whether it is a put, and the value
  std::string response;
};

// Calls `visit` after each entry of the ranges, until that returns false.
base::Status replay_outcomes(Session& session, const std::function<base::Result<bool>(Replay&, const Outcome&)>& visit) {
  const base::Result<std::vector<Range>> ranges = session.ranges();
  if (!ranges) return base::fail(ranges.error());
  if (base::Status prepared = session.prepare_replay(); !prepared) return prepared;
  for (const Range& range : *ranges) {
    Outcome outcome;
    const base::Result<std::unique_ptr<Replay>> opened = Replay::open(session, session.history(), *range.base);
    if (!opened) return base::fail(opened.error());
    Replay& replay = **opened;
    auto& machine = static_cast<service::Machine&>(replay.machine());
    machine.applier().set_change_observer(
        [&outcome](const std::string& table, std::string_view key, std::optional<std::string_view> value) {
          base::ByteWriter out(outcome.changes);
          out.bytes(table);
          out.bytes(key);
          out.u8(value ? 1 : 0);
          out.bytes(value.value_or(""));
        });
    for (;; outcome.changes.clear()) {
      const base::LogIndex before = replay.index();
      const base::Result<bool> has_stepped = replay.step(&outcome.response);
      outcome.index = replay.index();
      // What a call waits for is encoded with the build's own table numbers.
      const bool waits = !outcome.response.empty() && service::Answer::decode(outcome.response).is(service::Answer::Kind::wait);
      if (waits) outcome.response = service::Answer::wait().take_encoded();
      // An entry that differs also makes the hashes differ, and says more than they do.
      const base::Result<bool> goes_on = outcome.index > before ? visit(replay, outcome) : true;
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
  const base::Status replayed = replay_outcomes(session, [&record](Replay& /*replay*/, const Outcome& outcome) -> base::Result<bool> {
    record.clear();
    base::ByteWriter out(record);
    out.u64(outcome.index.value());
    out.bytes(outcome.changes);
    out.bytes(outcome.response);
    return std::fwrite(record.data(), 1, record.size(), stdout) == record.size();
  });
  if (!replayed) return base::fail(replayed.error());
  return 0;
}

// The output of another build's `archive changes`.
class OtherBuild {
 public:
  // NOLINTNEXTLINE(cert-env33-c): the operator has named the program, and each word is quoted.
  explicit OtherBuild(const std::string& command) : pipe_(::popen(("exec " + command).c_str(), "re")) {}
  OtherBuild(const OtherBuild&) = delete;
  OtherBuild& operator=(const OtherBuild&) = delete;
  ~OtherBuild() { close(); }

  bool begin() { return pipe_ != nullptr && read(kChangesMagic.size(), bytes_) && bytes_ == kChangesMagic; }
  bool next(Outcome& outcome) {
    if (!read(sizeof(std::uint64_t), bytes_)) return false;
    outcome.index = base::LogIndex(base::ByteReader(bytes_).u64());
    return read_sized(outcome.changes) && read_sized(outcome.response);
  }
  // Returns whether it has succeeded.
  bool close() { return pipe_ != nullptr && ::pclose(std::exchange(pipe_, nullptr)) == 0; }

 private:
  bool read(std::size_t size, std::string& into) {
    into.resize(size);
    return std::fread(into.data(), 1, size, pipe_) == size;
  }
  bool read_sized(std::string& into) { return read(sizeof(std::uint32_t), bytes_) && read(base::ByteReader(bytes_).u32(), into); }

  std::FILE* pipe_;
  std::string bytes_;
};

// Takes the first change from `in`. It returns an empty string if there is none.
std::string take_change_text(base::ByteReader& in, const std::vector<service::TableInfo>& catalog) {
  if (in.at_end()) return {};
  const std::string name(in.bytes());
  const service::TableInfo* const known = service::find_table(catalog, name);
  const service::TableInfo table = known != nullptr ? *known : service::TableInfo{name};
  std::string json;
  service::append_json_member(json, "key", table.key, in.bytes());
  const bool is_put = in.u8() != 0;
  const std::string_view value = in.bytes();
  if (is_put) service::append_json_member(json, "value", table.value, value);
  constexpr std::size_t kShownBytesMax = 1000;
  return (is_put ? "puts {" : "erases {") + base::shortened(json.empty() ? json : json.substr(1), kShownBytesMax) + "} in the table " +
         base::escaped_utf8(name) + (service::stores_responses(name) ? ", which stores the response" : "");
}

std::string difference_text(const Outcome& ours, const Outcome& theirs, const std::vector<service::TableInfo>& catalog) {
  base::ByteReader own(ours.changes);
  base::ByteReader other(theirs.changes);
  for (std::size_t end = 0;;) {
    const std::string own_text = take_change_text(own, catalog);
    const std::string other_text = take_change_text(other, catalog);
    const std::size_t begin = std::exchange(end, ours.changes.size() - own.remaining());
    const bool is_same = own.ok() && !own_text.empty() && theirs.changes.size() - other.remaining() == end &&
                         ours.changes.compare(begin, end - begin, theirs.changes, begin, end - begin) == 0;
    if (is_same) continue;
    const auto or_nothing = [](const std::string& text) { return text.empty() ? "changes nothing more" : text; };
    return "  this build " + or_nothing(own_text) + "\n  the other one " + or_nothing(other_text);
  }
}

class Rehearsal {
 public:
  Rehearsal(const Application& application, Session& session) : application_(application), session_(session) {}

  base::Result<int> run(const std::string& command) {
    OtherBuild other(command);
    const auto failed = base::fail(base::Code::io, "`" + command + "` has failed; --against must name the build that the members ran");
    if (!other.begin()) return failed;
    Outcome theirs;
    bool has_other_ended = false;
    const base::Status replayed = replay_outcomes(session_, [&](Replay& replay, const Outcome& ours) -> base::Result<bool> {
      has_other_ended = !other.next(theirs);
      if (has_other_ended) return false;
      if (theirs.index != ours.index) return base::fail(base::Code::io, "the archive has changed while it was read; try again");
      return compare(replay, ours, theirs);
    });
    progress_.clear();
    if (!replayed) return base::fail(replayed.error());
    // A running archiver may have added entries that only one of the two has seen.
    while (changed_.empty() && !has_other_ended) has_other_ended = !other.next(theirs);
    if (changed_.empty() && !other.close()) return failed;
    print_result();
    return changed_.empty() && response_count_ == 0 ? 0 : 3;
  }

 private:
  bool compare(Replay& replay, const Outcome& ours, const Outcome& theirs) {
    if (ours.changes != theirs.changes) {
      const std::vector<service::TableInfo> catalog = service::catalog_of(static_cast<service::Machine&>(replay.machine()).schema());
      changed_ = entry_text(application_, ours.index, replay.entry()) + ":\n" + difference_text(ours, theirs, catalog);
      return false;
    }
    if (ours.response != theirs.response && response_count_++ == 0) first_response_ = entry_text(application_, ours.index, replay.entry());
    progress_.show(++equal_count_, 0);
    return true;
  }

  void print_result() const {
    const std::string count = std::to_string(equal_count_);
    if (changed_.empty()) base::println("Both builds make the same changes in all {} entries.", count);
    else base::println("After {} entries with the same changes, the builds differ in {}", count, changed_);
    if (response_count_ == 0) return;
    base::println("Only the response differs in {} of them. The first is {}", response_count_, first_response_);
  }

  const Application& application_;
  Session& session_;
  runs::ProgressLine progress_{"rehearsing", "entries", true};
  std::uint64_t equal_count_ = 0;
  std::string changed_;  // describes the first entry whose changes differ
  std::uint64_t response_count_ = 0;
  std::string first_response_;
};

base::Result<int> rehearse(const Application& application, const runs::Flags& flags) {
  if (flags.text("against").empty()) return runs::usage_error("name the build that the members ran with --against PROGRAM");
  return Session::run(application, flags, [&](Session& session) {
    std::string command =
        runs::shell_word(flags.text("against")) + " archive changes --history " + std::to_string(session.history().number);
    if (flags.is_given(kFromFlag.name)) command += " --from " + flags.text(kFromFlag.name);
    if (flags.has(kSkipHashFlag.name)) command += " --skip-hash-check";
    return Rehearsal(application, session).run(command + " -- " + runs::shell_word(flags.words().front()));
  });
}

}  // namespace

std::vector<runs::Command> rehearsal_commands(const Application& application) {
  const runs::Command rehearsal{
      .name = "archive rehearse",
      .arguments = "DIR --against PROGRAM",
      .summary = "find the first archived request that this build treats differently",
      .description =
          "Replays the archive with this build and with the one that the members ran, and stops at the first entry whose changes "
          "differ. It also counts the entries that differ only in their response. It delivers no outbox." +
          std::string(kReplayHelp),
      .flags = {{"against", "PROGRAM", "the path of the build that the members ran"}, kHistoryFlag, kFromFlag, kSkipHashFlag},
      .example = "archive rehearse /var/lib/lockstep-archive --against /usr/bin/the-current-release",
      .exit_codes = "0 the builds agree; 1 the replay failed; 2 invalid command line; 3 they differ.",
      .run = [&application](const runs::Flags& flags) { return rehearse(application, flags); }};
  const runs::Command changes{.name = "archive changes",
                              .arguments = "DIR",
                              .summary = "write each entry's changes, for the `archive rehearse` of another build",
                              .description = "Replays the archive, and writes binary records to the standard output.",
                              .flags = {kHistoryFlag, kFromFlag, kSkipHashFlag},
                              .example = "archive changes /var/lib/lockstep-archive",
                              .exit_codes = "0 success; 1 the replay failed; 2 invalid command line.",
                              .run = [&application](const runs::Flags& flags) { return Session::run(application, flags, write_changes); }};
  return {rehearsal, changes};
}

}  // namespace archive
