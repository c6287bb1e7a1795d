// lockstep status, lockstep member and lockstep alarm: their flags, output and exit codes.
#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "apps/lib/runs/arguments.h"
#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/cluster/admin_options.h"
#include "apps/lockstep/cluster/changes.h"
#include "apps/lockstep/cluster/commands.h"
#include "apps/lockstep/cluster/status_report.h"
#include "apps/lockstep/doctor/gather.h"
#include "apps/lockstep/doctor/report.h"
#include "apps/lockstep/doctor/rules.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

constexpr std::string_view kNamingHelp = " MEMBER is a name or an ID.";

Json change_json(const MemberChange& change) {
  Json json = member_list_json(change.list);
  json["member"] = member_json(change.member);
  return json;
}

// The sentence is `before`, the member, and `after`.
auto change_printer(const AdminOptions& options, std::string_view before, std::string_view after) {
  return [&options, before, after](const MemberChange& change) {
    return print_result(options, std::string(before) + printable(name_and_id(change.member)) + std::string(after) + "\n",
                        change_json(change));
  };
}

base::Result<ClusterFacts> gather_facts(const ClientOptions& client, base::Duration timeout) {
  return gather({client.endpoints, client.tls, client.user, {client.dial_timeout.value_or(Timeouts().dial), timeout}, client.token});
}

// gather() fails only for invalid TLS files, and if it is interrupted.
base::Result<int> gathering_failed(const base::Error& error, int exit_code) {
  if (error.code != base::Code::unavailable) return runs::usage_error(error.detail);
  print_failure(error);
  return exit_code;
}

base::Result<int> run_status(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = admin_options(flags, named_endpoints(flags));
  if (!options) return base::fail(options.error());
  const base::Result<ClusterFacts> facts = gather_facts(options->client, options->client.command_timeout.value_or(Timeouts().command));
  if (!facts) return gathering_failed(facts.error(), 3);
  const ClusterStatus status = cluster_status(*facts);
  print_result(*options, status_text(*facts, status), status_json(*facts, status));
  if (status.health == ClusterHealth::healthy) return 0;
  return status.health == ClusterHealth::degraded ? 1 : 3;
}

base::Result<int> run_member_list(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(
      *options, [](AdminClient& client) { return client.list(); },
      [&](const MemberList& list) { return print_result(*options, member_table(list), member_list_json(list)); });
}

base::Result<NewMember> new_member_of(const runs::Flags& flags) {
  NewMember member{flags.words().front(), {}, {}, flags.has("learner")};
  if (!is_member_name(member.name)) return runs::usage_error("a member's name cannot be empty, or contain a space or any of ,=&;%+");
  for (const auto& [flag, urls] : {std::pair{"peer-urls", &member.peer_urls}, {"client-urls", &member.client_urls}}) {
    if (urls == &member.client_urls && !flags.is_given(flag)) continue;
    base::Result<std::vector<base::Url>> read = read_member_urls(flag, flags.text(flag));
    if (!read) return base::fail(read.error());
    *urls = std::move(*read);
  }
  return member;
}

std::string after_join_text(const runs::Flags& flags, const MemberChange& change) {
  if (change.member.is_learner) {
    const std::string endpoints = flags.is_given("endpoints") ? " --endpoints=" + runs::shell_word(flags.text("endpoints")) : "";
    return "\nThen make it a voter:\n\nlockstep member promote " + base::hex(change.member.id) + endpoints + repeated_flags(flags, true) +
           "\n";
  }
  const std::vector<ListedMember>& members = change.list.members;
  const auto voter_count = std::ranges::count_if(members, [](const ListedMember& member) { return !member.is_learner; });
  return voter_count == 2 ? "\nThe cluster accepts no writes until this member runs.\n" : "";
}

base::Result<int> run_member_add(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the name of the new member");
  if (!options) return base::fail(options.error());
  base::Result<NewMember> member = new_member_of(flags);
  if (!member) return base::fail(member.error());
  // The program is identified before the change, which may cost the cluster its leader.
  const base::Result<ClusterFacts> facts = gather_facts(options->client, Timeouts().command);
  if (!facts) return gathering_failed(facts.error(), 1);
  const MemberProgram program{unit_of(*facts), service_of(*facts) != nullptr};

  const auto add = [&](AdminClient& client) -> base::Result<MemberChange> {
    if (facts->members.empty()) {
      const base::Result<MemberList> list = client.list();  // for its error
      return base::fail(list ? base::Error{base::Code::unavailable, "no member has reported its status; repeat the command"}
                             : list.error());
    }
    // A cluster may lack a quorum because it waits for this very member. Its operator must still be able to see the settings again.
    const MemberList known = listed_in(*facts);
    const ListedMember* const earlier = added_earlier(known, *member);
    if (earlier == nullptr || cluster_status(*facts).health != ClusterHealth::unavailable) return add_member(client, *member);
    base::Result<std::vector<base::Url>> client_urls = client_urls_for(known, *member);
    if (!client_urls) return base::fail(client_urls.error());
    member->client_urls = std::move(*client_urls);
    return MemberChange{*earlier, known};
  };
  return with_client(*options, add, [&](const MemberChange& change) {
    const JoinSettings settings = join_settings(change.list, change.member.id, *member, program);
    Json json = change_json(change);
    json["program"] = program.command;
    for (const auto& [variable, value] : settings) json["environment"][variable] = value;
    const std::string text =
        "Added " + member->name + " (" + base::hex(change.member.id) + ") as a " + (member->is_learner ? "learner" : "voter") +
        ".\nStart it on its machine with this command. Append an empty --data-dir, and the other members' further flags,\n" +
        (program.is_service ? "such as the service's own, those for TLS, and --admin-names" : "such as those for TLS") + ":\n\n" +
        join_command(settings, program) + after_join_text(flags, change);
    return print_result(*options, text, json);
  });
}

base::Result<int> run_member_promote(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the name or ID of the learner");
  if (!options) return base::fail(options.error());
  return with_client(
      *options, [&](AdminClient& client) { return promote_member(client, flags.words().front()); },
      change_printer(*options, "Member ", " is a voter."));
}

base::Result<int> run_member_update(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the name or ID of the member");
  if (!options) return base::fail(options.error());
  const base::Result<std::vector<base::Url>> urls = read_member_urls("peer-urls", flags.text("peer-urls"));
  if (!urls) return base::fail(urls.error());
  return with_client(
      *options, [&](AdminClient& client) { return update_member(client, flags.words().front(), url_texts(*urls)); },
      change_printer(*options, "Updated the peer URLs of ", ". Unless it listens there already, restart it with new --listen-peer-urls."));
}

base::Result<int> run_member_remove(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "the name or ID of the member");
  if (!options) return base::fail(options.error());
  return with_client(
      *options, [&](AdminClient& client) { return remove_member(client, flags.words().front()); },
      change_printer(*options, "Removed ", ". It exits by itself, and its data directory cannot be used again."));
}

base::Result<int> run_alarm_disarm(const runs::Flags& flags) {
  const base::Result<AdminOptions> options = options_with_argument(flags, "");
  if (!options) return base::fail(options.error());
  return with_client(*options, disarm_alarms, [&](const DisarmedAlarms& disarmed) {
    std::string text = disarmed.alarms.empty() ? "No alarm is active.\n" : "";
    for (const ActiveAlarm& alarm : disarmed.alarms) text += "Disarmed " + printable(alarm_text(alarm, disarmed.list)) + ".\n";
    return print_result(*options, text, {{"disarmed", alarms_json(disarmed.alarms)}});
  });
}

}  // namespace

runs::Command status_command() {
  return {.name = "status",
          .arguments = "ENDPOINT...",
          .summary = "show the state of every member",
          .description =
              "Shows the role, version, Raft indexes and store size of every member, and lists alarms, errors and unreachable "
              "members. Name any member of your own service, of lockstepd or of etcd; the command finds the others." +
              std::string(kVariablesHelp),
          .flags = with_client_flags({
              {"endpoints", "HOST:PORT,...", "members to contact, in addition to the ENDPOINT arguments"},
              {"dial-timeout", "TIME", "timeout for connecting to a member", "2s"},
              {"command-timeout", "TIME", "timeout for a member's responses", "5s"},
              runs::kJsonFlag,
              {"write-out", "FORMAT", "table or json", "", 'w'},
              {"auth-jwt-token", "TOKEN", "JWT or a service's bearer token to authenticate with, instead of --user"},
          }),
          .example = "status 10.0.0.1:2379",
          .exit_codes =
              "0 healthy; 1 degraded: there is a leader, but also an alarm, an error, or a member that is unreachable, lags or "
              "cannot be examined; 2 invalid command line; 3 unavailable: no member responds, or there is no leader.",
          .run = run_status};
}

runs::Command member_list_command() {
  return {.name = "member list",
          .arguments = "",
          .summary = "list the members and their URLs",
          .description = "Lists the members of a cluster. Without a quorum it prints one member's own list, and a warning." +
                         std::string(kVariablesHelp),
          .flags = admin_flags(),
          .example = "member list --endpoints 10.0.0.1:2379,10.0.0.2:2379",
          .exit_codes = "0 success; 1 no member returned the list; 2 invalid command line.",
          .run = run_member_list};
}

runs::Command member_add_command() {
  return {.name = "member add",
          .arguments = "NAME --peer-urls URL,...",
          .summary = "add a member, and print the command that starts it",
          .description =
              "Adds a member to the cluster, and prints the command that starts it: with LOCKSTEP_* variables for a service, and "
              "ETCD_* variables otherwise. Until the member has started, repeating the command only prints them again." +
              std::string(kVariablesHelp),
          .flags = admin_flags({
              {"peer-urls", "URL,...", "URLs at which the other members reach the new one"},
              {"client-urls", "URL,...", "URLs at which clients reach it (default: its peer host, with the other members' client port)"},
              {"learner", "", "add it without a vote, so that the quorum does not depend on it until `member promote`"},
          }),
          .example = "member add m4 --learner --peer-urls http://10.0.0.4:2380 --endpoints 10.0.0.1:2379",
          .exit_codes = kChangeExitCodes,
          .run = run_member_add};
}

runs::Command member_promote_command() {
  return {.name = "member promote",
          .arguments = "MEMBER",
          .summary = "make a learner a voter",
          .description = "Makes a learner a voter. It waits up to --command-timeout for the learner to catch up." +
                         std::string(kNamingHelp) + std::string(kVariablesHelp),
          .flags = admin_flags(),
          .example = "member promote m4 --endpoints 10.0.0.1:2379",
          .exit_codes = kChangeExitCodes,
          .run = run_member_promote};
}

runs::Command member_update_command() {
  return {
      .name = "member update",
      .arguments = "MEMBER --peer-urls URL,...",
      .summary = "change a member's peer URLs",
      .description = "Changes the URLs at which the other members reach a member." + std::string(kNamingHelp) + std::string(kVariablesHelp),
      .flags = admin_flags({{"peer-urls", "URL,...", "the member's new peer URLs"}}),
      .example = "member update m4 --peer-urls https://10.0.0.4:2380 --endpoints 10.0.0.1:2379",
      .exit_codes = kChangeExitCodes,
      .run = run_member_update};
}

runs::Command member_remove_command() {
  return {.name = "member remove",
          .arguments = "MEMBER",
          .summary = "remove a member",
          .description = "Removes a member for good. It may be the leader, but not the last voter." + std::string(kNamingHelp) +
                         std::string(kVariablesHelp),
          .flags = admin_flags(),
          .example = "member remove m4 --endpoints 10.0.0.1:2379,10.0.0.2:2379",
          .exit_codes = kChangeExitCodes,
          .run = run_member_remove};
}

runs::Command alarm_disarm_command() {
  return {.name = "alarm disarm",
          .arguments = "",
          .summary = "disarm all alarms",
          .description =
              "Disarms all alarms, which `lockstep status` lists. An alarm returns if its cause remains. Never run it on the "
              "source of a promoted standby, because it lifts the fence." +
              std::string(kVariablesHelp),
          .flags = admin_flags(),
          .example = "alarm disarm --endpoints 10.0.0.1:2379",
          .exit_codes = kChangeExitCodes,
          .run = run_alarm_disarm};
}

}  // namespace lockstep
