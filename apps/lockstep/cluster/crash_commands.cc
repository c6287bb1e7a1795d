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
  Json json = {{"handlers", Json::array()}, {"skipped", Json::array()}};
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
  for (const std::vector<TableRow>* const rows : {&handlers, &skipped, &failed, &unfinished}) {
    if (rows->size() > 1) tables.push_back(aligned_table(*rows));
  }
  if (tables.empty()) tables.emplace_back("No crashes are recorded.\n");
  if (const std::size_t count = all.front().member_count; all.size() < count) {
    json["is_partial"] = true;
    tables.push_back(base::format("Only {} of {} members were asked, and only the leader reports outboxes.\n", all.size(), count));
  }
  return print_result(options, base::joined(tables, "\n"), json);
}

base::Result<int> run_crashes_list(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(*options, list_crashes, std::bind_front(print_crashes, *options));
}

// --- enable -------------------------------------------------------------------------------------------

// A member's errors begin with the name that the tool prints too.
std::string without_program(const std::string& message) {
  constexpr std::string_view kProgram = "lockstep: ";
  return message.substr(message.starts_with(kProgram) ? kProgram.size() : 0);
}

int print_sentence(const AdminOptions& options, const std::string& sentence) {
  return print_result(options, printable(sentence) + "\n", {{"result", sentence}});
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
  const auto enable = [&request](AdminClient& client) -> base::Result<std::string> {
    const base::Status enabled = call_until_gone(client, "Enable", request);
    if (!enabled) return base::fail(enabled.error().code, without_program(enabled.error().detail));
    return "Enabled " + request.name() + ".";
  };
  return with_client(*options, enable, std::bind_front(print_sentence, *options));
}

// --- failed and held work -----------------------------------------------------------------------------

enum class WorkAction : std::uint8_t { retry, discard };

// After a retry with an unknown outcome it only looks at the list, because the handler may have crashed the leader again.
base::Result<std::string> change_work(AdminClient& client, WorkAction action, std::uint64_t id) {
  const bool is_retry = action == WorkAction::retry;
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
              "Shows the handlers that have crashed, the work that has failed or waits, and the last hundred log entries that an "
              "earlier release has skipped. Only the leader reports outboxes. It needs an administrator, but no quorum.",
          .flags = admin_flags(),
          .example = "crashes list --endpoints /var/lib/member",
          .exit_codes = "0 success; 1 no endpoint responded; 2 invalid command line.",
          .run = run_crashes_list};
}

runs::Command crashes_enable_command() {
  return {
      .name = "crashes enable",
      .arguments = "HANDLER",
      .summary = "enable a disabled handler, and allow the requests that it refuses",
      .description =
          "Forgets the crashes of a method, a table of timers or tasks, an outbox, a hook or a gauge, so that it runs again. A new build on "
          "all members does so by itself. A request that still crashes ends the leader again.",
      .flags = admin_flags(),
      .example = "crashes enable Put --endpoints /var/lib/member",
      .exit_codes = kChangeExitCodes,
      .run = run_crashes_enable};
}

runs::Command crashes_retry_work_command() {
  return {.name = "crashes retry-work",
          .arguments = "[ID]",
          .summary = "run a failed timer, task, hook or outbox result again",
          .description =
              "Runs failed work once more, on the current state. It stays parked unless it succeeds. Deploy a fix first: a handler that "
              "still crashes ends the leader once more, and the retry is not repeated. During an upgrade from release 0.6.0, run "
              "`upgrade finalize` first.",
          .flags = admin_flags({{"all", "", "retry all failed work, oldest first, instead of one ID"}}),
          .example = "crashes retry-work 42 --endpoints /var/lib/member",
          .exit_codes = kChangeExitCodes,
          .run = [](const runs::Flags& flags) { return run_on_work(WorkAction::retry, flags); }};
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
