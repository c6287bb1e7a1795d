#include "apps/lib/archive/list.h"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <nlohmann/json.hpp>

#include "apps/lib/archive/session.h"
#include "core/base/format.h"
#include "core/base/log_entry.h"
#include "core/base/log_text.h"
#include "core/base/text.h"
#include "core/node/tracing/request_steps.h"
#include "core/replica/command.h"

namespace archive::inline lockstep_internal {

namespace {

struct ListOptions {
  std::optional<std::string> prefix;
  std::optional<std::string> method;
  std::optional<std::string> caller;
  std::optional<base::WallTime> since;
  std::optional<base::WallTime> until;
  bool with_values = false;
  bool with_changes = false;
  bool is_json = false;
};

base::Result<ListOptions> read_list_options(const runs::Flags& flags) {
  const auto given = [&flags](std::string_view name) { return flags.is_given(name) ? std::optional(flags.text(name)) : std::nullopt; };
  const base::Result<std::optional<base::WallTime>> since = time_flag(flags, "since");
  if (!since) return base::fail(since.error());
  const base::Result<std::optional<base::WallTime>> until = time_flag(flags, "until");
  if (!until) return base::fail(until.error());
  return ListOptions{given("prefix"), given("method"),     given("caller"),      *since,
                     *until,          flags.has("values"), flags.has("changes"), flags.has("json")};
}

std::optional<replica::DecodedCommand> command_of(const LogEntry& entry) {
  if (entry.kind() != static_cast<std::uint32_t>(base::EntryKind::command)) return std::nullopt;
  const base::Result<replica::DecodedCommand> command = replica::decode_command(entry.data());
  return command ? std::optional(*command) : std::nullopt;
}

bool may_change(const Request& request, const std::string& prefix) {
  return std::ranges::any_of(request.key_ranges, [&prefix](const auto& range) {
    const auto& [first, end] = range;
    return first.starts_with(prefix) || (first < prefix && (end.empty() || prefix < end));
  });
}

std::string changes_json(const std::optional<Changes>& changes) {
  if (!changes) return "null";
  std::string json = "[";
  for (const std::string& row : changes->rows) json.append(json.size() > 1 ? "," : "").append(row);
  return json + "]";
}

// Each line begins with a newline.
std::string changes_text(const std::optional<Changes>& changes) {
  if (!changes) return "\n    (the entry has no outcome)";
  std::string text;
  for (const std::string& row : changes->rows) text.append("\n    ").append(row);
  return text;
}

// Limits when each entry was committed, from the reports of the members' states.
class CommitTimes {
 public:
  void add(const Batch& batch) { reports_.push_back({base::LogIndex(batch.applied().index()), {batch.sent_at()}, {batch.received_at()}}); }
  // Requires: no earlier call had a higher index. Returns the earliest and the latest time. The earliest is 0 if it is unknown.
  std::pair<base::WallTime, base::WallTime> of(base::LogIndex entry) {
    ASSERT(!reports_.empty());
    for (; reports_.size() > 1 && reports_.front().index < entry; reports_.pop_front())
      earliest_ = std::max(earliest_, reports_.front().sent_at);
    if (earliest_ > reports_.front().received_at) earliest_ = {};  // the clock has gone back
    return {earliest_, reports_.front().received_at};
  }

 private:
  struct Report {
    base::LogIndex index;
    base::WallTime sent_at;
    base::WallTime received_at;
  };
  std::deque<Report> reports_;
  base::WallTime earliest_;
};

class Listing {
 public:
  Listing(const Application& application, const ListOptions& options, Session& session)
      : application_(application), options_(options), session_(session), history_(session.history()) {}

  // It goes on after a gap or a bad file, and returns 1 after a bad file.
  base::Result<int> run() {
    if (history_.logs.empty()) session_.warn("the history has no log files; if this is a copy, check that it is complete");
    for (const File& file : history_.logs) {
      if (options_.until && file.summary.first_time <= *options_.until) last_in_time_ = file.summary.last;
    }
    base::LogIndex last;
    for (auto file = first_file(); file != history_.logs.end() && !is_over_; ++file) {
      if (file->name.index <= last) continue;
      last = file->name.index.previous();
      LogReader reader(session_.archive(), history_, last);
      base::Result<bool> has_batch = true;
      while (!is_over_ && (has_batch = reader.next()).value_or(false)) print_batch(reader, last);
      if (is_over_) break;
      const Extent end = has_batch ? history_.end_at(last) : Extent{last, Extent::End::fault, has_batch.error().detail};
      if (end.end != Extent::End::archive) session_.warn("the list lacks entries after " + to_text(last) + ", because " + end.reason);
      has_fault_ = has_fault_ || end.end == Extent::End::fault;
    }
    return has_fault_ ? 1 : 0;
  }

 private:
  // The file before the first relevant one may say when its first entries were committed.
  std::vector<File>::const_iterator first_file() const {
    const auto is_before = [this](const File& file) { return options_.since && !file.damage && file.summary.last_time < *options_.since; };
    const auto first = std::find_if_not(history_.logs.begin(), history_.logs.end(), is_before);
    return first == history_.logs.begin() ? first : std::prev(first);
  }

  void print_batch(const LogReader& reader, base::LogIndex& last) {
    times_.add(reader.batch());
    if (reader.batch().is_disputed() && !is_disputed_) {
      session_.warn("from index " + to_text(reader.first()) + " on the archiver's clock differed from a member's, so times may be wrong");
    }
    is_disputed_ = reader.batch().is_disputed();
    base::LogIndex index = reader.first();
    times_.of(index);
    for (const LogEntry& entry : reader.batch().entries()) {
      if (index > last) print_entry(last = index, entry);
      index = index.next();
    }
    is_over_ = is_over_ || std::ferror(stdout) != 0;
  }

  void print_entry(base::LogIndex index, const LogEntry& entry) {
    const auto [earliest, latest] = times_.of(index);
    const bool is_late = options_.until && earliest > *options_.until;
    is_over_ = is_late && index > last_in_time_;
    if (is_late || (options_.since && latest < *options_.since)) return;
    const std::optional<replica::DecodedCommand> command = command_of(entry);
    if (!command || command->requester.user != options_.caller.value_or(std::string(command->requester.user))) return;
    std::optional<Request> request = application_.describe(command->bytes, options_.with_values);
    const std::optional<Changes> changes =
        options_.with_changes ? application_.describe_changes(command->bytes, options_.with_values) : std::nullopt;
    if (!request && changes && !changes->rows.empty()) request = Request{changes->kind, {}};
    if (!request || (options_.method && base::lower(request->method) != base::lower(*options_.method))) return;
    if (options_.prefix && !may_change(*request, *options_.prefix)) return;

    const std::string caller(command->requester.user);
    std::string line;
    if (options_.is_json) {
      nlohmann::ordered_json json{{"index", index.value()}, {"committed_after", nullptr}, {"committed_by", node::wall_time_text(latest)},
                                  {"caller", caller},       {"method", request->method},  {"request", request->text}};
      if (earliest != base::WallTime()) json["committed_after"] = node::wall_time_text(earliest);
      line = json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
      // The rows are not parsed again, which could change their numbers.
      if (options_.with_changes) line.insert(line.size() - 1, R"(,"changes":)" + changes_json(changes));
    } else {
      const bool is_wide = latest.nanoseconds - earliest.nanoseconds > kTimeTolerance.count();
      const std::string begin = !is_wide ? "" : (earliest == base::WallTime() ? "" : node::wall_time_text(earliest)) + "..";
      line = to_text(index) + "  " + begin + node::wall_time_text(latest) + "  " + (caller.empty() ? "-" : base::escaped_utf8(caller)) +
             "  " + base::escaped_utf8(request->method) + (request->text.empty() ? "" : " ") + request->text;
      if (options_.with_changes) line += changes_text(changes);
    }
    base::println("{}", line);
  }

  const Application& application_;
  const ListOptions& options_;
  Session& session_;
  const History& history_;
  CommitTimes times_;
  base::LogIndex last_in_time_;  // up to here the clock may go back to before --until
  bool is_disputed_ = false;
  bool is_over_ = false;
  bool has_fault_ = false;
};

}  // namespace

std::string entry_text(const Application& application, base::LogIndex index, const LogEntry& entry) {
  constexpr std::size_t kShownBytesMax = 500;
  const std::optional<replica::DecodedCommand> command = command_of(entry);
  const std::optional<Request> request = command ? application.describe(command->bytes, true) : std::nullopt;
  if (!request) return "entry " + to_text(index) + ", which is no client's request, but for example runs timers";
  const std::string_view caller = command->requester.user;
  return "entry " + to_text(index) + ", " + base::escaped_utf8(request->method) + " " + base::shortened(request->text, kShownBytesMax) +
         (caller.empty() ? "" : ", called by " + base::escaped_utf8(caller));
}

runs::Command list_command(const Application& application) {
  std::vector<runs::Flag> flags = {
      {"method", "NAME", "only requests of this method"},
      {"caller", "NAME", "only requests of this user or client"},
      {"since", "TIME", "only requests that may have been committed after this time, such as 2026-03-01T12:00:00Z"},
      {"until", "TIME", "only requests that may have been committed before this time"},
      {"values", "", "also print the values in the requests"},
      {"json", "", "print one JSON object for each request"},
      kHistoryFlag,
  };
  if (application.has_keys) flags.insert(flags.begin(), {"prefix", "KEY", "only requests that may change a key with this prefix"});
  if (application.describe_changes) {
    flags.insert(flags.end() - 2, {"changes", "", "also print the keys of the changed rows, and with --values their values"});
  }
  const auto run = [&application](const runs::Flags& given) -> base::Result<int> {
    const base::Result<ListOptions> options = read_list_options(given);
    if (!options) return base::fail(options.error());
    return Session::run(application, given, [&](Session& session) { return Listing(application, *options, session).run(); });
  };
  return {.name = "archive list",
          .arguments = "DIR",
          .summary = "list the write requests of an archive",
          .description =
              "Prints the log index, the time, the caller and the method of each write request, also of those that have failed. "
              "A time is shown as a range if it is not known to within a second. To restore the state before a request, "
              "subtract 1 from its index.",
          .flags = std::move(flags),
          .example = "archive list /var/lib/lockstep-archive --since 2026-03-01T12:00:00Z --caller ann",
          .exit_codes = "0 success; 1 a file is missing, damaged or foreign; 2 invalid command line.",
          .run = run};
}

}  // namespace archive
