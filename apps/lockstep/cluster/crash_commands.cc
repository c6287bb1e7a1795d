// lockstep crashes: shows and decides what a service's cluster does about handlers that have crashed, and about unfinished work.
#include <algorithm>
#include <cstdio>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/lockstep/cluster/admin_errors.h"
#include "apps/lockstep/cluster/admin_options.h"
#include "apps/lockstep/cluster/commands.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/format.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/service/crash/crashes.pb.h"

namespace lockstep {

namespace {

constexpr std::string_view kSkipWarning =
    "if any member has applied this entry before, a client may have received its response, and that write will be lost";

struct MemberCrashes {
  std::string member;  // its name
  ListCrashesResponse list;
  std::size_t member_count = 0;  // in its configuration
};

rpc::Status call_crashes(AdminClient& client, const std::string& method, const google::protobuf::MessageLite& request,
                         google::protobuf::MessageLite& response) {
  rpc::Status status = client.call("/lockstep.Crashes/" + method, request, response);
  if (status.code != rpc::StatusCode::unimplemented) return status;
  return AdminClient::refusal("this is no service");
}

// Calls `then` for each endpoint that responds, while the client is connected to it. Returns the failures.
std::vector<std::string> visit_crashes(AdminClient& client, const std::function<rpc::Status(const MemberCrashes&)>& then) {
  std::set<std::string> without_port;
  std::set<std::string> visited;
  std::vector<std::string> failures = client.visit_all([&](const MemberList& members) {
    for (const ListedMember& member : members.members) {
      if (!member.name.empty() && member.client_urls.empty()) without_port.insert(member.name);
    }
    MemberCrashes own;
    if (rpc::Status status = call_crashes(client, "List", ListCrashesRequest(), own.list); status.code != rpc::StatusCode::ok)
      return status;
    const ListedMember* const listed = members.find(own.list.member_id());
    own.member = listed != nullptr ? name_of(*listed) : base::hex(own.list.member_id());
    own.member_count = members.members.size();
    visited.insert(own.member);
    return then(own);
  });
  for (const std::string& name : without_port) {
    if (visited.contains(name)) continue;
    const std::string text = name + " has no client port, so its crashes are left out, and the outboxes while it leads";
    base::println(stderr, "lockstep: warning: {}", printable(text));
  }
  return failures;
}

// --- list ---------------------------------------------------------------------------------------------

// Lists each member's crashes, beginning with the member that has applied the most entries.
base::Result<std::vector<MemberCrashes>> list_crashes(AdminClient& client) {
  std::vector<MemberCrashes> all;
  const std::vector<std::string> failures = visit_crashes(client, [&all](const MemberCrashes& own) {
    all.push_back(own);
    return rpc::Status();
  });
  if (all.empty()) return base::fail(base::Code::unavailable, "no endpoint can serve the request: " + base::joined(failures, "; "));
  for (const std::string& failure : failures) base::println(stderr, "lockstep: warning: {}", printable(failure));
  std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.list.applied() > b.list.applied(); });
  return all;
}

// Only the leader reports outboxes, and another member may have applied more by the time it responds.
std::vector<ListCrashesResponse::Unfinished> unfinished_in(const std::vector<MemberCrashes>& all) {
  std::vector<ListCrashesResponse::Unfinished> found;
  for (const MemberCrashes& own : all) {
    for (const ListCrashesResponse::Unfinished& one : own.list.unfinished()) {
      const auto is_same = [&one](const auto& other) { return other.kind() == one.kind() && other.name() == one.name(); };
      const bool is_current = &own == &all.front() || is_outbox_kind(one.kind());
      if (is_current && std::ranges::none_of(found, is_same)) found.push_back(one);
    }
  }
  return found;
}

int print_crashes(const AdminOptions& options, const std::vector<MemberCrashes>& all) {
  Json json = {{"blocked", Json::array()}, {"handlers", Json::array()}, {"skipped", Json::array()}};
  std::vector<TableRow> blocked = {{"BLOCKED MEMBER", "ENTRY", "HANDLER", "REASON"}};
  for (const MemberCrashes& own : all) {
    if (!own.list.has_blocked()) continue;
    const ListCrashesResponse::Blocked& one = own.list.blocked();
    blocked.push_back({own.member, std::to_string(one.entry()), one.handler(), one.waits_for()});
    json["blocked"].push_back({{"member", own.member}, {"entry", one.entry()}, {"handler", one.handler()}, {"reason", one.waits_for()}});
  }
  std::vector<TableRow> handlers = {{"CRASHED HANDLER", "CRASHES", "STATE"}};
  for (const ListCrashesResponse::Handler& one : all.front().list.handlers()) {
    const std::string refused = one.refused_requests() > 0 ? "; refused requests: " + std::to_string(one.refused_requests()) : "";
    handlers.push_back({one.name(), std::to_string(one.crashes()), one.disabled() ? "disabled" : "enabled" + refused});
    json["handlers"].push_back({{"handler", one.name()}, {"crashes", one.crashes()}, {"disabled", one.disabled()}});
    if (one.refused_requests() > 0) json["handlers"].back()["refused_requests"] = one.refused_requests();
  }
  std::vector<TableRow> skipped = {{"SKIPPED ENTRY", "HANDLER", "KEY", "DECIDED BY"}};
  for (const ListCrashesResponse::Skipped& one : all.front().list.skipped()) {
    const std::string author = one.by_operator() ? "operator" : "cluster";
    skipped.push_back({one.entry() == 0 ? "before a restore" : std::to_string(one.entry()), one.handler(), one.key(), author});
    json["skipped"].push_back({{"entry", one.entry()}, {"handler", one.handler()}, {"key", one.key()}, {"decided_by", author}});
  }
  std::vector<TableRow> failed = {{"FAILED WORK", "HANDLER", "KEY", "CAUSE"}};
  for (const ListCrashesResponse::Failed& one : all.front().list.failed()) {
    failed.push_back({std::to_string(one.id()), one.handler(), one.key(), one.cause()});
    json["failed"].push_back({{"id", one.id()}, {"handler", one.handler()}, {"key", one.key()}, {"cause", one.cause()}});
  }
  std::vector<TableRow> unfinished = {{"UNFINISHED WORK", "NAME", "COUNT", "REASON"}};
  for (const ListCrashesResponse::Unfinished& one : unfinished_in(all)) {
    unfinished.push_back({one.kind(), one.name(), std::to_string(one.count()), one.reason()});
    json["unfinished"].push_back({{"kind", one.kind()}, {"name", one.name()}, {"count", one.count()}, {"reason", one.reason()}});
  }
  std::vector<std::string> tables;
  for (const std::vector<TableRow>* const rows : {&blocked, &handlers, &skipped, &failed, &unfinished}) {
    if (rows->size() > 1) tables.push_back(aligned_table(*rows));
  }
  if (tables.empty()) tables.emplace_back("No crashes are recorded.\n");
  if (const std::size_t count = all.front().member_count; all.size() < count) {
    json["is_partial"] = true;
    tables.push_back(base::format(
        "Only {} of {} members were asked. Each knows only its own blocked entry, and only the leader the outboxes.\n", all.size(), count));
  }
  return print_result(options, base::joined(tables, "\n"), json);
}

base::Result<int> run_crashes_list(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(*options, list_crashes, std::bind_front(print_crashes, *options));
}

// --- skip and retry -----------------------------------------------------------------------------------

// A member's errors begin with the name that the tool prints too.
std::string without_program(const std::string& message) {
  constexpr std::string_view kProgram = "lockstep: ";
  return message.substr(message.starts_with(kProgram) ? kProgram.size() : 0);
}

// Each of these returns the sentence to print.
using EntryAction = base::Result<std::string> (*)(AdminClient& client, const BlockedEntryRequest& request);

base::Result<std::string> skip_entry(AdminClient& client, const BlockedEntryRequest& request) {
  const std::string entry = "entry " + std::to_string(request.entry());
  bool is_accepted = false;
  bool is_refused = false;
  std::optional<base::Result<std::string>> outcome;
  std::vector<std::string> failures;
  const auto request_skip = [&](const MemberCrashes& own) -> rpc::Status {
    const auto is_it = [&request](const auto& skipped) { return skipped.entry() == request.entry(); };
    if (std::ranges::any_of(own.list.skipped(), is_it)) {
      outcome = "The cluster has skipped " + entry + ".";
    } else if (!outcome && own.list.applied() >= request.entry()) {
      outcome = base::fail(base::Code::invalid, own.member + " has applied " + entry + ", so nothing is skipped");
    }
    if (outcome) return {};
    if (own.list.blocked().entry() != request.entry()) return AdminClient::refusal(entry + " does not block this member");
    // A member has applied the entry, with the skip or without it. A repeated request would succeed whenever that member does not respond.
    if (is_refused) return {};
    CrashesResponse response;
    rpc::Status status = call_crashes(client, "Skip", request, response);
    is_refused = status.code == rpc::StatusCode::failed_precondition;
    is_accepted = is_accepted || status.code == rpc::StatusCode::ok || status.code == rpc::StatusCode::deadline_exceeded;
    if (is_refused && !is_accepted) outcome = base::fail(base::Code::invalid, without_program(status.message));
    return status;
  };
  do {
    failures = visit_crashes(client, request_skip);
  } while (!outcome && client.pause_before_retry());
  if (outcome) return *outcome;
  if (!is_accepted) return base::fail(base::Code::unavailable, "nothing was skipped: " + base::joined(failures, "; "));
  return base::fail(base::Code::outcome_unknown,
                    "the cluster has not skipped " + entry + " yet, but may still; see `lockstep crashes list`");
}

base::Result<std::string> retry_entry(AdminClient& client, const BlockedEntryRequest& request) {
  const std::string entry = "entry " + std::to_string(request.entry());
  std::vector<std::string> members;
  const std::vector<std::string> failures = visit_crashes(client, [&](const MemberCrashes& own) {
    CrashesResponse response;
    rpc::Status status = call_crashes(client, "Retry", request, response);
    if (status.code == rpc::StatusCode::ok) members.push_back(own.member);
    return status;
  });
  if (members.empty()) return base::fail(base::Code::invalid, base::joined(failures, "; "));
  return base::joined(members) + " will run " + entry + " again; see `lockstep crashes list`.";
}

int print_sentence(const AdminOptions& options, const std::string& sentence) {
  return print_result(options, printable(sentence) + "\n", {{"result", sentence}});
}

base::Result<int> run_on_entry(const runs::Flags& flags, EntryAction action) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the entry's index, which `lockstep crashes list` shows");
  if (!options) return base::fail(options.error());
  const std::string& word = flags.words().front();
  const std::uint64_t index = base::parse_number<std::uint64_t>(word).value_or(0);
  if (index == 0) {
    return runs::usage_error("`" + word + "` is not the index of an entry; `lockstep crashes list` shows it");
  }
  if (action == skip_entry) {
    base::println(stderr, "lockstep: warning: {}", kSkipWarning);
    if (!flags.has("accept-data-loss")) return runs::usage_error("nothing was skipped; pass --accept-data-loss to go on");
  }
  BlockedEntryRequest request;
  request.set_entry(index);
  return with_client(*options, [&](AdminClient& client) { return action(client, request); }, std::bind_front(print_sentence, *options));
}

// --- trust --------------------------------------------------------------------------------------------

struct TrustedMember {
  std::uint64_t id = 0;
  std::uint64_t applied = UINT64_MAX;  // unknown unless it is an endpoint
};

// An operator may be able to administer only the blocked member, so the trusted one need not be an endpoint.
base::Result<TrustedMember> find_trusted(const std::string& word, AdminClient& client) {
  const base::Result<std::vector<MemberCrashes>> all = list_crashes(client);
  if (!all) return base::fail(all.error());
  for (const MemberCrashes& own : *all) {
    if (own.member == word || base::hex(own.list.member_id()) == word) return TrustedMember{own.list.member_id(), own.list.applied()};
  }
  base::Result<ListedMember> listed = base::fail(base::Code::unavailable, "no endpoint lists the members; repeat the command");
  client.visit_all([&](const MemberList& members) {
    if (!listed) listed = member_named(members, word);
    return rpc::Status();
  });
  if (!listed) return base::fail(listed.error());
  return TrustedMember{listed->id};
}

base::Result<std::string> trust_member(const std::string& word, AdminClient& client) {
  const base::Result<TrustedMember> source = find_trusted(word, client);
  if (!source) return base::fail(source.error());

  std::vector<std::string> members;
  const std::vector<std::string> failures = visit_crashes(client, [&](const MemberCrashes& own) -> rpc::Status {
    if (!own.list.has_blocked() || own.list.blocked().entry() > source->applied) return {};
    TrustMemberRequest request;
    request.set_entry(own.list.blocked().entry());
    request.set_member_id(source->id);
    CrashesResponse response;
    rpc::Status status = call_crashes(client, "Trust", request, response);
    if (status.code == rpc::StatusCode::ok) members.push_back(own.member);
    return status;
  });
  if (!members.empty())
    return base::joined(members) + " will install a snapshot of " + word + " once that leads; then run `lockstep doctor`.";
  return base::fail(base::Code::invalid,
                    failures.empty() ? word + " has applied no entry that blocks an endpoint" : base::joined(failures, "; "));
}

base::Result<int> run_crashes_trust(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the name or ID of the member that has applied the entry");
  if (!options) return base::fail(options.error());
  if (!flags.has("accept-data-loss")) {
    return runs::usage_error("if that member has diverged, acknowledged writes will be lost; pass --accept-data-loss to go on");
  }
  const auto trust = [&flags](AdminClient& client) { return trust_member(flags.words().front(), client); };
  return with_client(*options, trust, std::bind_front(print_sentence, *options));
}

// --- enable -------------------------------------------------------------------------------------------

runs::Flag other_builds_flag() {
  return {"allow-other-builds", "", "go on if a member is down or runs another build; it diverges if that lacks the fix"};
}

// For a call that removes what it names. NOT_FOUND after the first attempt means that an earlier attempt has taken effect.
base::Status call_until_gone(AdminClient& client, const char* method, const google::protobuf::Message& request) {
  bool is_repeated = false;
  return client.change([&](const MemberList& /*current*/) {
    CrashesResponse response;
    const rpc::Status status = call_crashes(client, method, request, response);
    return std::exchange(is_repeated, true) && status.code == rpc::StatusCode::not_found ? rpc::Status() : status;
  });
}

base::Result<int> run_crashes_enable(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the handler's name, which `lockstep crashes list` shows");
  if (!options) return base::fail(options.error());
  EnableHandlerRequest request;
  request.set_name(flags.words().front());
  request.set_allow_other_builds(flags.has("allow-other-builds"));
  const auto enable = [&request](AdminClient& client) -> base::Result<std::string> {
    const base::Status enabled = call_until_gone(client, "Enable", request);
    if (!enabled) return base::fail(enabled.error().code, without_program(enabled.error().detail));
    return "Enabled " + request.name() + ".";
  };
  return with_client(*options, enable, std::bind_front(print_sentence, *options));
}

// --- failed and held work -----------------------------------------------------------------------------

enum class WorkAction : std::uint8_t { retry, retry_with_any_builds, discard };

// After a retry with an unknown outcome it only looks at the list, because the handler may have crashed the members again.
base::Result<std::string> change_work(AdminClient& client, WorkAction action, std::uint64_t id) {
  const bool is_retry = action != WorkAction::discard;
  const std::string work = id == 0 ? "The count of lost work" : "Work " + std::to_string(id);
  std::string outcome = is_retry ? " has succeeded." : " is discarded.";
  bool may_have_run = false;
  const base::Status changed = client.change([&](const MemberList& /*current*/) -> rpc::Status {
    if (may_have_run && id != 0) {
      ListCrashesResponse list;
      if (rpc::Status status = call_crashes(client, "List", ListCrashesRequest(), list); status.code != rpc::StatusCode::ok) return status;
      if (std::ranges::none_of(list.failed(), [id](const auto& one) { return one.id() == id; })) {
        outcome = " is no longer in the list of failed work.";
        return {};
      }
      if (is_retry) return AdminClient::refusal("the work is still in the list");
    }

    FailedWorkRequest request;
    request.set_id(id);
    request.set_allow_other_builds(action == WorkAction::retry_with_any_builds);
    CrashesResponse response;
    rpc::Status status = call_crashes(client, is_retry ? "RetryWork" : "DiscardWork", request, response);
    if (status.code != rpc::StatusCode::ok && explain_failure(status).kind == Failure::unknown) may_have_run = true;
    return status;
  });
  if (!changed && is_retry && changed.error().code == base::Code::outcome_unknown) {
    return base::fail(base::Code::outcome_unknown, "the handler may have crashed again, or may still run; see `lockstep crashes list`");
  }
  if (!changed) return base::fail(changed.error().code, without_program(changed.error().detail));
  return work + outcome;
}

// It goes on after a refusal, but stops at an unknown outcome.
base::Result<std::string> change_all_work(AdminClient& client, WorkAction action) {
  ListCrashesResponse list;
  const base::Status listed =
      client.change([&](const MemberList& /*current*/) { return call_crashes(client, "List", ListCrashesRequest(), list); });
  if (!listed) return base::fail(base::Code::unavailable, listed.error().detail);

  int done_count = 0;
  std::optional<base::Code> failure;
  for (const ListCrashesResponse::Failed& one : list.failed()) {
    if (one.cause() == "wait") continue;  // such a hook has not failed, and the leader runs it in its turn
    const base::Result<std::string> changed = change_work(client, action, one.id());
    if (changed) {
      ++done_count;
      continue;
    }
    base::println(stderr, "lockstep: work {}: {}", one.id(), printable(changed.error().detail));
    failure = changed.error().code;
    if (failure != base::Code::invalid) break;
  }
  const std::string summary = std::to_string(done_count) + " of " + std::to_string(list.failed_size()) + " listed runs " +
                              (action == WorkAction::discard ? "are discarded" : "have succeeded");
  if (failure) return base::fail(*failure, summary + "; see `lockstep crashes list`");
  return summary + ".";
}

base::Result<int> run_on_work(WorkAction action, const runs::Flags& flags) {
  const bool is_all = flags.has("all");
  const bool is_lost = action == WorkAction::discard && flags.has("lost");
  if (is_all && is_lost) return runs::usage_error("pass either --all or --lost");
  const bool needs_id = !is_all && !is_lost;
  const base::Result<AdminOptions> options =
      options_with_argument(flags, needs_id ? "--all, or an ID that `lockstep crashes list` shows" : "");
  if (!options) return base::fail(options.error());
  std::uint64_t id = 0;
  if (needs_id) {
    const std::string& word = flags.words().front();
    id = base::parse_number<std::uint64_t>(word).value_or(0);
    if (id == 0) {
      return runs::usage_error("`" + word + "` is not the ID of failed work; `lockstep crashes list` shows the IDs");
    }
  }
  if (action == WorkAction::discard && !flags.has("accept-data-loss")) {
    return runs::usage_error("discarded work can never run again; pass --accept-data-loss to go on");
  }
  const auto change = [&](AdminClient& client) { return is_all ? change_all_work(client, action) : change_work(client, action, id); };
  return with_client(*options, change, std::bind_front(print_sentence, *options));
}

base::Result<std::string> release_work(bool keeps_outboxes, AdminClient& client) {
  const base::Status released = client.change([&](const MemberList& /*current*/) {
    CrashesResponse response;
    return call_crashes(client, keeps_outboxes ? "ReleaseTimers" : "Release", ReleaseWorkRequest(), response);
  });
  if (!released) return base::fail(released.error());
  return std::string(keeps_outboxes ? "The cluster runs its timers and tasks, and still holds its outboxes."
                                    : "The cluster runs its timers, tasks and outboxes.");
}

base::Result<int> run_snapshot_release(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(*options, std::bind_front(release_work, flags.has("keep-outboxes")), std::bind_front(print_sentence, *options));
}

base::Result<int> run_ignore_tasks(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the name of the tasks, which `lockstep crashes list` shows");
  if (!options) return base::fail(options.error());
  if (!flags.has("accept-data-loss")) {
    return runs::usage_error("if these tasks are a migration, the next version will miss rows; pass --accept-data-loss to go on");
  }
  IgnoreTasksRequest request;
  request.set_name(flags.words().front());
  const auto ignore = [&request](AdminClient& client) -> base::Result<std::string> {
    const base::Status ignored = call_until_gone(client, "IgnoreTasks", request);
    if (!ignored) return base::fail(ignored.error().code, without_program(ignored.error().detail));
    return "The next version no longer waits for " + request.name() + ".";
  };
  return with_client(*options, ignore, std::bind_front(print_sentence, *options));
}

}  // namespace

runs::Command crashes_list_command() {
  return {.name = "crashes list",
          .arguments = "",
          .summary = "show a service's crashed handlers and unfinished work",
          .description =
              "Shows which of the endpoints are blocked by a log entry and why, the handlers that have crashed, the last hundred "
              "that were skipped, and the work that has failed or waits. Only the leader reports outboxes. "
              "It needs an administrator, but no quorum.",
          .flags = admin_flags(),
          .example = "crashes list --endpoints /var/lib/member",
          .exit_codes = "0 success; 1 no endpoint responded; 2 invalid command line.",
          .run = run_crashes_list};
}

runs::Command crashes_skip_command() {
  return {.name = "crashes skip",
          .arguments = "ENTRY --accept-data-loss",
          .summary = "fail a log entry whose handler crashes",
          .description =
              "Makes the entry's handler fail with INTERNAL on all members, without running it. Take care: " + std::string(kSkipWarning) +
              ". It is refused if a member that responds has applied the entry, or was killed while it stored its rows. First start the "
              "members that are down, or go back to the previous build.",
          .flags = admin_flags({{"accept-data-loss", "", "confirm that an acknowledged write may be lost"}}),
          .example = "crashes skip 118 --accept-data-loss --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = [](const runs::Flags& flags) { return run_on_entry(flags, skip_entry); }};
}

runs::Command crashes_retry_command() {
  return {.name = "crashes retry",
          .arguments = "ENTRY",
          .summary = "run a log entry whose handler has crashed again",
          .description =
              "Lets each endpoint that the entry blocks run it once more, for example after it has been given more memory or a higher "
              "--handler-timeout. A new build does so by itself.",
          .flags = admin_flags(),
          .example = "crashes retry 118 --endpoints /var/lib/member",
          .exit_codes = "0 success; 1 the entry blocks no endpoint that responded; 2 invalid command line.",
          .run = [](const runs::Flags& flags) { return run_on_entry(flags, retry_entry); }};
}

runs::Command crashes_trust_command() {
  return {.name = "crashes trust",
          .arguments = "MEMBER --accept-data-loss",
          .summary = "give blocked members the state of one that has not crashed",
          .description =
              "Lets each blocked endpoint install a snapshot of this member, although no majority of the voters confirms its state. If "
              "it has diverged, acknowledged writes are lost, so compare the members with the service's `dump` first. To keep the "
              "state of the blocked members instead, deploy a fix, or stop this member and run `crashes skip`.",
          .flags = admin_flags({{"accept-data-loss", "", "confirm that acknowledged writes may be lost"}}),
          .example = "crashes trust m3 --accept-data-loss --endpoints /var/lib/member",
          .exit_codes = "0 success; 1 no endpoint has accepted it; 2 invalid command line.",
          .run = run_crashes_trust};
}

runs::Command crashes_enable_command() {
  return {
      .name = "crashes enable",
      .arguments = "HANDLER",
      .summary = "enable a handler that has crashed or failed twice",
      .description =
          "Forgets the crashes of a method, a table of timers or tasks, an outbox, a hook or a gauge, so that it runs again. A new build on "
          "all members does so by itself. After an exception, all members must respond and run the same build.",
      .flags = admin_flags({other_builds_flag()}),
      .example = "crashes enable Put --endpoints /var/lib/member",
      .exit_codes = kChangeExitCodes,
      .run = run_crashes_enable};
}

runs::Command crashes_retry_work_command() {
  return {.name = "crashes retry-work",
          .arguments = "[ID]",
          .summary = "run a failed timer, task, hook or outbox result again",
          .description =
              "Runs failed work once more, on the current state. It stays parked unless it succeeds. Deploy a fix to all members first, "
              "because a handler that still crashes ends all members again.",
          .flags = admin_flags({{"all", "", "retry all failed work, oldest first, instead of one ID"}, other_builds_flag()}),
          .example = "crashes retry-work 42 --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = [](const runs::Flags& flags) {
            return run_on_work(flags.has("allow-other-builds") ? WorkAction::retry_with_any_builds : WorkAction::retry, flags);
          }};
}

runs::Command crashes_discard_work_command() {
  return {
      .name = "crashes discard-work",
      .arguments = "[ID] --accept-data-loss",
      .summary = "remove failed work without running it",
      .description =
          "Removes a timer, a task, a hook or an outbox result that has failed. It can never run again. A disabled handler stays so until `crashes enable`.",
      .flags = admin_flags({{"all", "", "discard all failed work instead of one ID, except hooks that only wait"},
                            {"lost", "", "only reset the count of the work that release 0.5.0 has lost"},
                            {"accept-data-loss", "", "confirm that the work will never be done"}}),
      .example = "crashes discard-work 42 --accept-data-loss --endpoints /var/lib/member",
      .exit_codes = kChangeExitCodes,
      .run = [](const runs::Flags& flags) { return run_on_work(WorkAction::discard, flags); }};
}

runs::Command upgrade_ignore_tasks_command() {
  return {.name = "upgrade ignore-tasks",
          .arguments = "NAME --accept-data-loss",
          .summary = "let a service's next version begin before some tasks have finished",
          .description =
              "A version waits for the tasks that earlier hooks have started, because they may be a migration. Use this command for tasks "
              "that never end. They keep running, and a table that the version drops still waits for them.",
          .flags = admin_flags({{"accept-data-loss", "", "confirm that the next version does not need the result of these tasks"}}),
          .example = "upgrade ignore-tasks scrubs --accept-data-loss --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = run_ignore_tasks};
}

runs::Command snapshot_release_command() {
  return {.name = "snapshot release",
          .arguments = "",
          .summary = "start the timers, tasks and outboxes that a restore holds",
          .description =
              "Ends the hold of a restore or of --force-new-cluster on all members. The cluster then repeats whatever was pending in the "
              "backup, so never release a copy of a cluster that still runs. Without a hold it has no effect.",
          .flags = admin_flags({{"keep-outboxes", "", "release only the timers and tasks, so that a copy can rehearse an upgrade"}}),
          .example = "snapshot release --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = run_snapshot_release};
}

}  // namespace lockstep
