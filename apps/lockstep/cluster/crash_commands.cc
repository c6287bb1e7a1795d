// lockstep crashes: shows and decides what a service's cluster does about handlers that have crashed.
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "apps/lockstep/cluster/admin_options.h"
#include "apps/lockstep/cluster/commands.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/service/crash/crashes.pb.h"

namespace lockstep {

namespace {

constexpr std::string_view kSkipWarning =
    "if any member has applied this entry before, a client may have received its response, and that write will be lost";

struct MemberCrashes {
  std::string member;  // its name
  ListCrashesResponse list;
};

rpc::Status call_crashes(AdminClient& client, const std::string& method, const google::protobuf::MessageLite& request,
                         google::protobuf::MessageLite& response) {
  rpc::Status status = client.call("/lockstep.Crashes/" + method, request, response);
  if (status.code != rpc::StatusCode::unimplemented) return status;
  return AdminClient::refusal("this is no service, or it was built with an earlier release of Lockstep");
}

// Calls `then` for each endpoint that responds, while the client is connected to it. Returns the failures.
std::vector<std::string> visit_crashes(AdminClient& client, const std::function<rpc::Status(const MemberCrashes&)>& then) {
  return client.visit_all([&](const MemberList& members) {
    MemberCrashes own;
    if (rpc::Status status = call_crashes(client, "List", ListCrashesRequest(), own.list); status.code != rpc::StatusCode::ok)
      return status;
    const ListedMember* const listed = members.find(own.list.member_id());
    own.member = listed != nullptr ? name_of(*listed) : hex(own.list.member_id());
    return then(own);
  });
}

// --- list ---------------------------------------------------------------------------------------------

// Those of the member that has applied most come first.
base::Result<std::vector<MemberCrashes>> list_crashes(AdminClient& client) {
  std::vector<MemberCrashes> all;
  const std::vector<std::string> failures = visit_crashes(client, [&all](const MemberCrashes& own) {
    all.push_back(own);
    return rpc::Status();
  });
  if (all.empty()) return base::fail(base::Code::unavailable, "no endpoint can serve the request: " + joined(failures, "; "));
  for (const std::string& failure : failures) std::fprintf(stderr, "lockstep: warning: %s\n", printable(failure).c_str());
  std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.list.applied() > b.list.applied(); });
  return all;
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
    skipped.push_back({std::to_string(one.entry()), one.handler(), one.key(), author});
    json["skipped"].push_back({{"entry", one.entry()}, {"handler", one.handler()}, {"key", one.key()}, {"decided_by", author}});
  }
  std::vector<std::string> tables;
  for (const std::vector<TableRow>* const rows : {&blocked, &handlers, &skipped}) {
    if (rows->size() > 1) tables.push_back(aligned_table(*rows));
  }
  return print_result(options, tables.empty() ? "No crashes are recorded.\n" : joined(tables, "\n"), json);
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
  std::optional<base::Result<std::string>> outcome;
  std::vector<std::string> failures;
  const auto ask = [&](const MemberCrashes& own) -> rpc::Status {
    const auto is_it = [&request](const auto& skipped) { return skipped.entry() == request.entry(); };
    if (std::any_of(own.list.skipped().begin(), own.list.skipped().end(), is_it)) {
      outcome = "The cluster has skipped " + entry + ".";
    } else if (!outcome && own.list.applied() >= request.entry()) {
      outcome = base::fail(base::Code::invalid, own.member + " has applied " + entry + ", so nothing is skipped");
    }
    if (outcome) return {};
    if (own.list.blocked().entry() != request.entry()) return AdminClient::refusal(entry + " does not block this member");
    CrashesResponse response;
    rpc::Status status = call_crashes(client, "Skip", request, response);
    is_accepted = is_accepted || status.code == rpc::StatusCode::ok || status.code == rpc::StatusCode::deadline_exceeded;
    if (status.code == rpc::StatusCode::failed_precondition && !is_accepted)
      outcome = base::fail(base::Code::invalid, without_program(status.message));
    return status;
  };
  do {
    failures = visit_crashes(client, ask);
  } while (!outcome && client.pause_before_retry());
  if (outcome) return *outcome;
  if (!is_accepted) return base::fail(base::Code::unavailable, "nothing was skipped: " + joined(failures, "; "));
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
  if (members.empty()) return base::fail(base::Code::invalid, joined(failures, "; "));
  return joined(members) + " will run " + entry + " again; see `lockstep crashes list`.";
}

int print_sentence(const AdminOptions& options, const std::string& sentence) {
  return print_result(options, printable(sentence) + "\n", {{"result", sentence}});
}

base::Result<int> run_on_entry(const runs::Flags& flags, EntryAction action) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the entry's index, which `lockstep crashes list` shows");
  if (!options) return base::fail(options.error());
  const std::string& word = flags.words().front();
  std::uint64_t index = 0;
  if (std::from_chars(word.data(), word.data() + word.size(), index).ptr != word.data() + word.size() || index == 0) {
    return runs::usage_error("`" + word + "` is not the index of an entry; `lockstep crashes list` shows it");
  }
  if (action == skip_entry) {
    std::fprintf(stderr, "lockstep: warning: %s\n", std::string(kSkipWarning).c_str());
    if (!flags.has("accept-data-loss")) return runs::usage_error("nothing was skipped; pass --accept-data-loss to go on");
  }
  BlockedEntryRequest request;
  request.set_entry(index);
  return with_client(
      *options, [&](AdminClient& client) { return action(client, request); }, std::bind_front(print_sentence, *options));
}

// --- trust --------------------------------------------------------------------------------------------

base::Result<std::string> trust_member(const std::string& word, AdminClient& client) {
  const base::Result<std::vector<MemberCrashes>> all = list_crashes(client);
  if (!all) return base::fail(all.error());
  const auto is_named = [&word](const MemberCrashes& own) { return own.member == word || hex(own.list.member_id()) == word; };
  const auto source = std::find_if(all->begin(), all->end(), is_named);
  if (source == all->end())
    return base::fail(base::Code::not_found, "no endpoint is the member " + word + "; pass all members in --endpoints");

  std::vector<std::string> members;
  const std::vector<std::string> failures = visit_crashes(client, [&](const MemberCrashes& own) -> rpc::Status {
    if (!own.list.has_blocked() || own.list.blocked().entry() > source->list.applied()) return {};
    TrustMemberRequest request;
    request.set_entry(own.list.blocked().entry());
    request.set_member_id(source->list.member_id());
    CrashesResponse response;
    rpc::Status status = call_crashes(client, "Trust", request, response);
    if (status.code == rpc::StatusCode::ok) members.push_back(own.member);
    return status;
  });
  if (!members.empty()) return joined(members) + " will install a snapshot of " + word + " once that leads; then run `lockstep doctor`.";
  return base::fail(base::Code::invalid,
                    failures.empty() ? word + " has applied no entry that blocks an endpoint" : joined(failures, "; "));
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

base::Result<int> run_crashes_enable(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the handler's name, which `lockstep crashes list` shows");
  if (!options) return base::fail(options.error());
  EnableHandlerRequest request;
  request.set_name(flags.words().front());
  const auto enable = [&request](AdminClient& client) -> base::Result<std::string> {
    bool is_repeated = false;
    const base::Status enabled = client.change([&](const MemberList& /*current*/) {
      CrashesResponse response;
      const rpc::Status status = call_crashes(client, "Enable", request, response);
      return std::exchange(is_repeated, true) && status.code == rpc::StatusCode::not_found ? rpc::Status() : status;
    });
    if (!enabled) return base::fail(enabled.error());
    return "Enabled " + request.name() + ".";
  };
  return with_client(*options, enable, std::bind_front(print_sentence, *options));
}

}  // namespace

runs::Command crashes_list_command() {
  return {.name = "crashes list",
          .arguments = "",
          .summary = "show what a service's crashed handlers have caused",
          .description =
              "Shows which of the endpoints are blocked by a log entry and why, the handlers that have crashed, and the last hundred "
              "that were skipped. It needs an administrator, but no quorum.",
          .flags = admin_flags(),
          .example = "crashes list --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
          .exit_codes = "0 success; 1 no endpoint responded; 2 invalid command line.",
          .run = run_crashes_list};
}

runs::Command crashes_skip_command() {
  return {.name = "crashes skip",
          .arguments = "ENTRY --accept-data-loss",
          .summary = "fail a log entry whose handler crashes",
          .description =
              "Makes the entry's handler fail with INTERNAL on all members, without running it. Take care: " + std::string(kSkipWarning) +
              ". It is refused if a member that responds has applied the entry. First start the "
              "members that are down, or go back to the previous build.",
          .flags = admin_flags({{"accept-data-loss", "", "confirm that an acknowledged write may be lost"}}),
          .example = "crashes skip 118 --accept-data-loss --endpoints 10.0.0.1:2379,10.0.0.2:2379",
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
          .example = "crashes retry 118 --endpoints 10.0.0.1:2379",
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
          .example = "crashes trust m3 --accept-data-loss --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
          .exit_codes = "0 success; 1 no endpoint has accepted it; 2 invalid command line.",
          .run = run_crashes_trust};
}

runs::Command crashes_enable_command() {
  return {.name = "crashes enable",
          .arguments = "HANDLER",
          .summary = "enable a handler that has crashed twice",
          .description =
              "Forgets the crashes of a method, a table of timers or tasks, an outbox or a gauge, so that it runs again. A new build on "
              "all members does so by itself.",
          .flags = admin_flags(),
          .example = "crashes enable Put --endpoints 10.0.0.1:2379",
          .exit_codes = kChangeExitCodes,
          .run = run_crashes_enable};
}

}  // namespace lockstep
